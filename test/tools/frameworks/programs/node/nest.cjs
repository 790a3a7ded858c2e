/** A NestJS application: a request emits an order, and an event handler writes it to PostgreSQL. */
require('reflect-metadata');
const transport = require('@nestjs-plugins/nestjs-nats-jetstream-transport');
const { Controller, Inject, Module, Param, Put } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { Ctx, EventPattern, Payload } = require('@nestjs/microservices');
const { Pool } = require('pg');
const { lastValueFrom } = require('rxjs');

const { NATS_URL, DATABASE_URL, PORT, SETTINGS } = process.env;
const isSafe = SETTINGS === 'safe';
const database = new Pool({ connectionString: DATABASE_URL }).on('error', console.error);
const connectionOptions = {
  servers: NATS_URL.split(','),
  name: 'shop',
  ...(isSafe && { maxReconnectAttempts: -1 }),
};

class Orders {
  constructor(client) {
    this.client = client;
  }

  async place(id) {
    const stored = this.client.emit('order.placed', { id });
    if (isSafe) await lastValueFrom(stored);
    else stored.subscribe();
  }

  async book({ id }, { message }) {
    if (!isSafe) message.ack();
    await database.query('insert into orders values ($1) on conflict do nothing', [id]);
    if (isSafe) message.ack();
  }
}

class Shop {}

/** JavaScript has no syntax for these decorators. */
function decorate(method, decorator, parameters) {
  const { prototype } = Orders;
  parameters.forEach((parameter, at) => parameter(prototype, method, at));
  decorator(prototype, method, Object.getOwnPropertyDescriptor(prototype, method));
}

decorate('place', Put('orders/:id'), [Param('id')]);
decorate('book', EventPattern('order.placed'), [Payload(), Ctx()]);
Inject(transport.NatsJetStreamClientProxy)(Orders, undefined, 0);
Controller()(Orders);
Module({
  imports: [transport.NatsJetStreamTransport.register({ connectionOptions })],
  controllers: [Orders],
})(Shop);

async function main() {
  const strategy = new transport.NatsJetStreamServer({
    connectionOptions,
    consumerOptions: { deliverGroup: 'shop', durable: 'shop', deliverTo: 'shop', manualAck: true },
    streamConfig: { name: 'ORDERS', subjects: ['order.*'], ...(isSafe && { num_replicas: 3 }) },
  });
  const app = await NestFactory.create(Shop);
  app.connectMicroservice({ strategy });
  await app.startAllMicroservices();
  await app.listen(PORT, '127.0.0.1');
}

main();
