/** A port for each pair of members. */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import type { Member } from '../../base/member.js';

/** One end of the port to a peer. */
export interface PeerPort {
  readonly member: Member;
  readonly port: MessagePort;
}

/** For each member, in order: its ends of the ports to all other members. */
export function meshOf(members: readonly Member[]): PeerPort[][] {
  const ends: PeerPort[][] = members.map(() => []);
  members.forEach((one, a) => {
    members.slice(a + 1).forEach((other, behind) => {
      const { port1, port2 } = new MessageChannel();
      ends[a]!.push({ member: other, port: port1 });
      ends[a + 1 + behind]!.push({ member: one, port: port2 });
    });
  });
  return ends;
}
