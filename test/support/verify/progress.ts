/** The stderr of `lockstep verify`, without the lines that appear if it takes more than 5 s. */
export function withoutProgress(stderr: string): string {
  return stderr.replaceAll(/^\d+ %, .* messages\/s read\n/gm, '');
}
