/**
 * A top-level await, as in the real worker, makes piscina import a worker instead of requiring it.
 * Node 20 aborts the process if a thread is terminated while it requires an ES module.
 */
await Promise.resolve();
