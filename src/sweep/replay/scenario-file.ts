/** Writes a scenario as a file for people: what is short, such as a fault, takes one line. */
import { Document, isCollection, isMap, isScalar, visit } from 'yaml';
import type { Scenario } from '../../scenario/schema.js';

const COLUMNS = 100;

/** @param comments  lines that come first */
export function scenarioFile(scenario: Scenario, comments: readonly string[]): string {
  const document = new Document(scenario);
  visit(document, {
    Collection: (_, node, around) => {
      const isWhole = around.length < 2;
      if (isWhole || !isFlat(node) || widthOf(node) > COLUMNS - 4) return undefined;
      node.flow = true;
      return visit.SKIP;
    },
  });
  const lines = comments.map((line) => `# ${line.replaceAll(/\s+/g, ' ')}\n`);
  return `${lines.join('')}${document.toString({ lineWidth: 0 })}`;
}

/** The columns of a collection on one line. */
function widthOf(node: unknown): number {
  const text = JSON.stringify(node).replaceAll('"', '');
  return text.replaceAll(/[:,{}]/g, '$& ').length;
}

/** Whether its parts are plain values, or hold one plain value each. */
function isFlat(node: unknown): boolean {
  if (!isCollection(node)) return false;
  const parts = isMap(node) ? node.items.map(({ value }) => value) : node.items;
  return parts.every(
    (part) => isScalar(part) || (isCollection(part) && part.items.length < 2 && isFlat(part)),
  );
}
