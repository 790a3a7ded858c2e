/** The pinned frameworks, and how the tools of their languages install them. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LockstepError } from '../../../src/base/errors.js';

interface Toolchain {
  readonly pins: readonly string[];
  /** Gets the pins. It runs only if the folder does not have them yet. */
  readonly install: (pins: string) => string;
  readonly build?: string;
}

const PROGRAMS = 'test/tools/frameworks/programs';
const LIMIT_MS = 20 * 60_000;

const withPip = (pins: string): string => `python3 -m venv . && bin/pip install ${pins}`;

export const TOOLCHAINS = {
  faststream: {
    pins: ['faststream[nats,cli]==0.7.8', 'nats-py==2.17.0', 'asyncpg==0.32.0'],
    install: withPip,
  },
  taskiq: {
    pins: ['taskiq==0.13.0', 'taskiq-nats==0.7.0', 'nats-py==2.17.0', 'uvloop==0.24.0'],
    install: withPip,
  },
  node: {
    pins: [
      'moleculer@0.14.36',
      '@moleculer/channels@0.1.8',
      '@nestjs/common@11.2.14',
      '@nestjs/core@11.2.14',
      '@nestjs/microservices@11.2.12',
      '@nestjs/platform-express@11.2.14',
      '@nestjs-plugins/nestjs-nats-jetstream-transport@2.2.6',
      'nats@2.29.3',
      'pg@8.23.1',
      'reflect-metadata@0.2.2',
      'rxjs@7.8.2',
    ],
    install: (pins) =>
      `npm install --prefix . --legacy-peer-deps --ignore-scripts --no-audit ${pins}`,
  },
  java: {
    pins: ['io.nats:jnats:2.26.4'],
    install: (pins) => `mvn --batch-mode dependency:copy -DoutputDirectory=. -Dartifact=${pins}`,
    build: "javac -cp '*' Books.java",
  },
  go: {
    pins: [
      'github.com/ThreeDotsLabs/watermill@v1.5.3',
      'github.com/ThreeDotsLabs/watermill-nats/v2@v2.1.3',
      'github.com/ThreeDotsLabs/watermill-sql/v3@v3.1.0',
      'github.com/nats-io/nats.go@v1.37.0',
      'github.com/lib/pq@v1.12.3',
    ],
    install: (pins) => `go mod init programs && go get ${pins}`,
    build: 'go build -mod=mod -buildvcs=false -o bin/ ./...',
  },
} satisfies Record<string, Toolchain>;

export type ToolchainName = keyof typeof TOOLCHAINS;

/** Puts a toolchain's frameworks and programs into `cwd`. Errors: harness. */
export function prepare(name: ToolchainName, cwd: string): void {
  const { pins, install, build }: Toolchain = TOOLCHAINS[name];
  const command = install(pins.map((pin) => `'${pin}'`).join(' '));
  const stamp = join(cwd, 'installed.txt');
  const isInstalled = existsSync(stamp) && readFileSync(stamp, 'utf8') === command;
  if (!isInstalled) rmSync(cwd, { recursive: true, force: true });
  cpSync(join(PROGRAMS, name), cwd, { recursive: true });
  if (!isInstalled) {
    console.log(`installing ${pins.join(', ')}`);
    run(command, cwd);
    writeFileSync(stamp, command);
  }
  if (build !== undefined) run(build, cwd);
}

function run(command: string, cwd: string): void {
  const options = { cwd, shell: true, encoding: 'utf8', timeout: LIMIT_MS } as const;
  const { status, stdout, stderr } = spawnSync(command, options);
  if (status !== 0) throw new LockstepError('harness', `${command} failed:\n${stdout}${stderr}`);
}
