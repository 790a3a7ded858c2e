/** For `node --import`: a replica restarts without the log, term and vote of its journal. */
import { FileJournal } from '../../../../dist/src/core/journal/file-journal.js';

const { recover } = FileJournal.prototype;

FileJournal.prototype.recover = function () {
  recover.call(this);
  return null;
};
