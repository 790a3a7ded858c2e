/** Closes resources that outlive their opening function. Node 20 has no AsyncDisposableStack. */

/** Runs the next step of a start. The resource stays open only if the step succeeds. */
export async function closingOnError<T>(
  open: AsyncDisposable,
  step: () => T | Promise<T>,
): Promise<T> {
  try {
    return await step();
  } catch (error) {
    await open[Symbol.asyncDispose]();
    throw error;
  }
}

export async function disposeAll(open: Iterable<AsyncDisposable>): Promise<void> {
  await Promise.all(Array.from(open, (each) => each[Symbol.asyncDispose]()));
}
