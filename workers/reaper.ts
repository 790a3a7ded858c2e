/** Entry point of the process that ends a service's processes after lockstep was killed. */
import { ProcessTree } from '../src/nats/servers/process-tree.js';

await ProcessTree.left(process.argv.slice(2)).kill();
