/** The program of a service: a command, or a function of a module. */

/** A program with its arguments, or a line for the shell. */
export type Command = string | readonly string[];

/** A function of a module. It gets a `ServiceContext`. */
export interface ServiceFunction {
  /** The path or the URL of a JavaScript module. */
  readonly module: string | URL;
  /** The name of the function. Default: the module's default export. */
  readonly function?: string;
}

/** The argument of a service's function. */
export interface ServiceContext {
  /** The URLs of all servers, which NATS_URL has, too. */
  readonly urls: readonly string[];
  /** Aborted by `stop()`. The thread ends at once if the function does not take the signal. */
  readonly signal: AbortSignal;
}
