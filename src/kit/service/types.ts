/** The public types of service tests, which `lockstep` and `lockstep/vitest` both export. */
export type { Consumer, ConsumerState, DrainOptions } from './consumer.js';
export type { Lasting } from './healings.js';
export type { StreamMessage } from './messages.js';
export type { NatsFixture } from './nats-fixture.js';
export type { StreamConfig } from './stream-config.js';
export type { Command, ServiceContext, ServiceFunction } from './program.js';
export type { Reply, RequestOptions } from './request.js';
export type { ArmOptions, FaultPoint, FaultTrigger, ServiceFault } from './search/fault-point.js';
export type { OmittedFault, SearchFailure, SearchReport, Trial } from './search/report.js';
export type { SearchedTest, SearchOptions, TrialContext } from './search/search.js';
export type { ServerFaultText } from './server-fault-text.js';
export type { ServerName, ServerStop } from './server-faults.js';
export type { ServiceOptions } from './service-options.js';
export type { Service, ServiceCut, ServiceLoss, StopOptions, StopResult } from './service.js';
export type { SettleOptions } from './settle.js';
export type { NatsOptions } from './shared-servers.js';
export type { MessagesOptions, NewMessage, PublishOptions, Stream } from './stream.js';
export type { Within } from '../../testbed/until.js';
