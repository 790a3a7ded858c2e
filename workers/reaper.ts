/** Entry point of the process that ends a service's processes after lockstep was killed. */
import { ProcessTree } from '../src/nats/servers/process-tree.js';

const [variable = '', log = '', group] = process.argv.slice(2);
const tree = new ProcessTree({ variable, log });
tree.group = Number(group);
await tree.kill();
