// The dashboard of an xDS-driven proxy. Environment variables: real.mjs.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { launch, open } from './browser.mjs';
import { startBroker, startGantry, startProxy } from './gantry.mjs';
import { binary, get, picture, without } from './real.mjs';

/** Sends UPDATE_AND_CREATE_TOPIC (17), as `mqadmin updateTopic -p 4` does. */
async function makeReadOnly(broker, topic) {
  const extFields = { topic, defaultTopic: 'TBW102', readQueueNums: '4', writeQueueNums: '4', perm: '4', topicFilterType: 'SINGLE_TAG', order: 'false' };
  const header = Buffer.from(JSON.stringify({ code: 17, opaque: 1, flag: 0, extFields }));
  const lengths = Buffer.alloc(8);
  lengths.writeUInt32BE(4 + header.length, 0);
  lengths.writeUInt32BE(header.length, 4);
  const [host, port] = broker.split(':');
  const socket = connect(Number(port), host);
  socket.write(Buffer.concat([lengths, header]));
  await once(socket, 'data');
  socket.destroy();
}

test('the dashboard shows a route arriving, a read-only broker and stale routes', { skip: without, timeout: 120_000 }, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'gantry-xds-'));
  const cleanup = [() => rmSync(dir, { recursive: true, force: true })];
  t.after(async () => {
    for (const step of cleanup.reverse()) await step();
  });
  const kept = (server) => {
    cleanup.push(server.stop);
    return server;
  };
  const gantry = (...args) => promisify(execFile)(binary, args);
  const [namesrv] = kept(await startBroker(binary, dir)).found;
  const plane = kept(await startGantry(binary, ['xds', '-n', namesrv, '--listen', '127.0.0.1:0'], [/listening on (127\.0\.0\.1:\d+)/]));
  const [port, url] = kept(await startProxy(binary, '--xds', plane.found[0])).found;
  const browser = await launch();
  cleanup.push(() => browser.close());
  const { page } = await open(browser, url);
  const shown = (id, hasText) => page.getByTestId(id).filter({ hasText }).waitFor({ timeout: 30_000 });

  await shown('broker', 'no response yet');
  assert.equal(await page.getByTestId('xds-topic').count(), 0);
  await gantry('topic', 'create', 'orders', '-n', namesrv);
  await gantry('send', '--topic', 'orders', '--body', 'x', '-n', `127.0.0.1:${port}`);
  await shown('xds-topic', /orders.*current/);

  await makeReadOnly((await get(url, 'api/proxy')).clusters[0].brokers[0].master, 'orders');
  await shown('broker', 'read-only');
  await shown('xds-topic', 'read-only');

  await plane.stop();
  await shown('status', 'Routes are stale');
  await shown('xds-topic', /orders.*stale/);
  await picture(page, 'proxy-xds');
});
