/** The process of one search: `search-one.js SEED ANSWER_FILE REPORT_FOLDER`. */
import { writeFileSync } from 'node:fs';
import { jsonFile } from '../../../src/base/text.js';
import { drawService } from './draw.js';
import { searchService } from './search.js';

const [seed, answerFile, outDir] = process.argv.slice(2) as [string, string, string];
const stop = new AbortController();
process.on('SIGTERM', () => stop.abort());

const service = drawService(Number(seed));
console.log(jsonFile(service));
const answer = await searchService(service, { outDir, signal: stop.signal });
console.log(answer.text);
writeFileSync(answerFile, jsonFile(answer));
