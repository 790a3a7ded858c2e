/** Where the programs write their orders: a table in PostgreSQL, or a file. */
import { existsSync, readFileSync } from 'node:fs';
import pg from 'pg';
import { postgresFor } from './postgres.js';

/** The URL of a new database with the table `orders`. Trials that run together differ in `index`. */
export async function emptyDatabase(index: number): Promise<string> {
  const server = await postgresFor(index);
  await query(server, 'drop database if exists books with (force)');
  await query(server, 'create database books');
  const { href } = Object.assign(new URL(server), { pathname: 'books' });
  await query(href, 'create table orders (id text primary key)');
  return href;
}

export async function ordersInDatabase(url: string): Promise<string[]> {
  return (await query(url, 'select id from orders order by id')).map(({ id }) => id);
}

/** Each order once, however often it was written. */
export function ordersInFile(file: string): string[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
  return [...new Set(lines)].sort();
}

async function query(url: string, sql: string): Promise<{ id: string }[]> {
  const client = new pg.Client(url);
  await client.connect();
  try {
    return (await client.query<{ id: string }>(sql)).rows;
  } finally {
    await client.end();
  }
}
