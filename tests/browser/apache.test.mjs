// The proxy's and the controller's pages in an outage of Apache's brokers, which need JDK 25 and Maven.
// Variables of the environment: real.mjs.
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { launch, open } from './browser.mjs';
import { freeBrokerPort, freePort, startController } from './brokers.mjs';
import { startGantry, startProxy } from './gantry.mjs';
import { binary, get, picture, waiter, without } from './real.mjs';

const ROCKETMQ = fileURLToPath(new URL('../support/peers/rocketmq/rocketmq', import.meta.url));
const LACKING = 77;
/** Each send has a short connection of its own. */
const HEALTHY = /^(Serving|Idle|Ready)/;

/** Fetches the jars on the first run. Returns why the brokers cannot run here, or false. */
function setUp() {
  const { status, stderr } = spawnSync(ROCKETMQ, ['setup'], { encoding: 'utf8' });
  assert.ok(status === 0 || status === LACKING, stderr);
  return status === LACKING && stderr.trim();
}

const skip = without || setUp();
const check = (name, run) => test(name, { skip, timeout: 300_000 }, run);
const until = waiter(90_000);

describe("the pages with Apache's brokers", () => {
  let browser;
  let dir;
  const cleanup = [];

  const kept = (started) => {
    cleanup.push(started.stop);
    return started;
  };
  const apache = async (kind, name, ...args) => kept(await startGantry(ROCKETMQ, [kind, join(dir, name), ...args], [/(boot success)/]));
  const startNameServer = async (name) => {
    const port = await freePort();
    await apache('namesrv', name, port);
    return `127.0.0.1:${port}`;
  };
  const opened = async (url) => {
    const shown = await open(browser, url);
    cleanup.push(shown.close);
    return shown;
  };
  const text = async (page, id) => (await page.getByTestId(id).innerText()).replace(/\s+/g, ' ');
  const succeeds = (...args) => promisify(execFile)(binary, args).then(() => true, () => false);

  before(async () => {
    if (skip) return;
    dir = mkdtempSync(join(tmpdir(), 'gantry-apache-'));
    browser = await launch();
  });
  afterEach(async () => {
    for (const undo of cleanup.splice(0).reverse()) await undo();
  });
  after(async () => {
    await browser?.close();
    if (dir) rmSync(dir, { recursive: true, force: true });
  });

  check("the proxy's page names a dead broker that the name server has dropped, until it is back", async () => {
    const namesrv = await startNameServer('proxy-namesrv');
    const brokerPort = await freeBrokerPort();
    const startBroker = () => apache('broker', 'only', brokerPort, namesrv);
    const broker = await startBroker();
    await until('the topic', () => succeeds('topic', 'create', 'orders', '--namesrv', namesrv));
    const { found: [port, url] } = kept(await startProxy(binary, '--namesrv', namesrv));
    const send = () => succeeds('send', '--topic', 'orders', '--body', 'x', '--namesrv', `127.0.0.1:${port}`);
    const { page, errors } = await opened(url);
    const shows = async (sent, verdict) => (await send()) === sent && verdict.test(await text(page, 'status'));
    await until('a healthy verdict', () => shows(true, HEALTHY));

    await broker.stop();
    await until('the outage', () => shows(false, /^Needs attention.*broker-a of default has left the name servers/));
    assert.doesNotMatch(await text(page, 'status'), /use other brokers/);
    await picture(page, 'proxy-apache-outage', { fullPage: true });

    await startBroker();
    await until('its end', () => shows(true, HEALTHY));
    assert.deepEqual(errors, []);
  });

  check("a proxy that starts after a broker's clean stop names the topic that clients cannot find", async () => {
    const namesrv = await startNameServer('clean-namesrv');
    const startBroker = async (name) => apache('broker', name, await freeBrokerPort(), namesrv, `brokerName=${name}`, 'autoCreateTopicEnable=false');
    const stopping = await startBroker('stopping');
    await until('the topic', () => succeeds('topic', 'create', 'payments', '--namesrv', namesrv));
    await startBroker('staying');
    await stopping.stop('SIGTERM');
    const { found: [port, url] } = kept(await startProxy(binary, '--namesrv', namesrv));
    const { page } = await opened(url);
    const verdict = /^Needs attention All recent lookups of topic payments failed with TOPIC_NOT_EXIST.*Its clients include 127\.0\.0\.1/;
    await until('the outage', async () => !(await succeeds('send', '--topic', 'payments', '--body', 'x', '--namesrv', `127.0.0.1:${port}`)) && verdict.test(await text(page, 'status')));
    assert.match(JSON.stringify(await get(url, '/explain?topic=payments')), /start its broker if that is down/);
  });

  check("the controller's page names the broker to start when a set has no master, and that advice works", async () => {
    const namesrv = await startNameServer('controller-namesrv');
    const { url, port } = kept(await startController(binary, join(dir, 'controller')));
    const ports = [await freeBrokerPort(), await freeBrokerPort()];
    const startReplica = (n) => apache('broker-ctl', `replica-${n}`, ports[n], namesrv, `127.0.0.1:${port}`);
    const set = async () => (await get(url, '/api/sets')).sets[0];
    const first = await startReplica(0);
    const second = await startReplica(1);
    await until('two replicas in sync', async () => (await set())?.in_sync.length === 2);
    const { page, errors } = await opened(url);
    const state = () => page.getByTestId('set').getAttribute('data-state');
    await until('a healthy set', async () => (await state()) === 'healthy');
    await page.getByTestId('set').getByRole('button').click();

    await first.stop();
    await until('the failover', async () => (await state()) === 'degraded' && (await set()).master_id === 2);
    await second.stop();
    await until('no master', async () => (await state()) === 'no_master');
    assert.equal(await page.getByTestId('status').getAttribute('data-level'), 'error');
    await until('the advice', async () => (await text(page, 'next-steps')).includes(`Start broker 2 (127.0.0.1:${ports[1]})`));
    await picture(page, 'controller-apache-outage', { fullPage: true });

    await startReplica(1);
    await until('a master again', async () => (await state()) === 'degraded' && (await set()).master_id === 2);
    assert.deepEqual(errors, []);
  });
});
