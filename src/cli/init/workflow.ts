/** Fits the template of the CI workflow to a project's package manager and folders. */
import { join, relative, sep } from 'node:path';
import type { PackageManager } from './package-manager.js';
import type { Project } from './project.js';

/** GitHub reads workflows only at the top of a repository, so each package names its own. */
export function workflowPath({ dir, root }: Project): string {
  const name = ['lockstep', ...relative(root, dir).split(sep)].filter(Boolean).join('-');
  return relative(dir, join(root, '.github', 'workflows', `${name}.yml`));
}

/** @param template  the workflow for npm, in a package at the top of its repository */
export function workflowFor(template: string, project: Project, manager: PackageManager): string {
  const inCheckout = (folder: string): string =>
    relative(project.root, folder).replaceAll(sep, '/');
  const dir = inCheckout(project.dir);
  const workingIn = (folder: string): string =>
    `working-directory: ${JSON.stringify(folder || '.')}`;
  const steps = [
    ...(manager.setup === null ? [] : [`- ${manager.setup}`]),
    `- run: ${manager.install}`,
    ...(project.workspace === project.dir ? [] : [`  ${workingIn(inCheckout(project.workspace))}`]),
  ];
  const text = template
    .replace(/^( +)- run: npm ci$/m, (_, indent: string) => indented(indent, steps))
    .replaceAll('run: npx ', `run: ${manager.exec} `);
  if (dir === '') return text;
  const defaults = ['defaults:', '  run:', `    ${workingIn(dir)}`, 'steps:'];
  return text
    .replace(/^( +)steps:$/m, (_, indent: string) => indented(indent, defaults))
    .replaceAll(/(?<=^ +)(?:lockstep-out|\.lockstep)$/gm, (folder) => `${dir}/${folder}`);
}

function indented(indent: string, lines: readonly string[]): string {
  return lines.map((line) => indent + line).join('\n');
}
