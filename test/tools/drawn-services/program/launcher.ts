/** Runs the worker in a process group of its own, and passes on SIGTERM and the exit code. */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const path = fileURLToPath(new URL('worker.js', import.meta.url));
const worker = spawn(process.execPath, [path], { stdio: 'inherit', detached: true });
process.on('SIGTERM', () => worker.kill('SIGTERM'));
worker.on('exit', (code) => process.exit(code ?? 1));
