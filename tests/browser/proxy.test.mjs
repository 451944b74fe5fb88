// The page of a real `gantry proxy` before a real `gantry broker`, with clients that send, read and fail.
// Variables of the environment: real.mjs.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { launch, open } from './browser.mjs';
import { differences, openTopic, proxy, topics } from './contract.mjs';
import { startBroker, startProxy } from './gantry.mjs';
import { binary, get, picture, waiter, without } from './real.mjs';

const check = (name, run) => test(name, { skip: without, timeout: 90_000 }, run);
const until = waiter(20_000);

describe('the page of a real gantry proxy', () => {
  let browser;
  let dir;
  let broker;
  const cleanup = [];

  const started = async (...options) => {
    const { found, stop } = await startProxy(binary, ...options);
    cleanup.push(stop);
    return { port: found[0], url: found[1], stop };
  };
  const opened = async (url, options) => {
    const shown = await open(browser, url, options);
    cleanup.push(() => shown.close());
    return shown;
  };
  const text = async (page, id) => (await page.getByTestId(id).innerText()).replace(/\s+/g, ' ');
  const gantry = (port, ...args) => promisify(execFile)(binary, [...args, '--namesrv', `127.0.0.1:${port}`]);

  before(async () => {
    if (without) return;
    dir = mkdtempSync(join(tmpdir(), 'gantry-proxy-'));
    broker = await startBroker(binary, join(dir, 'data'));
    cleanup.push(broker.stop);
    browser = await launch();
  });
  after(async () => {
    for (const undo of cleanup.reverse()) await undo();
    await browser?.close();
    if (dir) rmSync(dir, { recursive: true, force: true });
  });

  check('GivenNoClient_WhenOpened_ThenThePageSaysHowOneIsPointedHere', async () => {
    const { url, port } = await started('--namesrv', broker.found[0]);
    const { page, errors } = await opened(url);
    await until('the empty page', async () => (await page.getByTestId('empty').count()) === 1);
    assert.match(await text(page, 'empty'), new RegExp(`setNamesrvAddr\\("127\\.0\\.0\\.1:${port}"\\)`));
    await until('ready', async () => /Ready, no clients connected/.test(await text(page, 'status')));
    await picture(page, 'proxy-empty');
    assert.deepEqual(errors, []);
  });

  check('GivenClientsThatSendAndFail_WhenOpened_ThenRatesFailuresAndBrokersShow', async () => {
    const mesh = join(dir, 'mesh.yaml');
    writeFileSync(mesh, `clusters: {blue: "${broker.found[0]}"}\nroutes:\n- {name: orders, match: {topic: {prefix: orders}}, to: [{cluster: blue}]}\n`);
    const { url, port } = await started('--config', mesh);
    await gantry(port, 'topic', 'create', 'orders', '--queues', '8');
    const { page, errors, requests } = await opened(url);
    const sending = gantry(port, 'send', '--topic', 'orders', '--body', 'x', '--count', '400000', '--in-flight', '8');
    cleanup.push(() => sending.child.kill());
    sending.catch(() => {}); // it is stopped in the midst
    const row = page.getByTestId('topic').filter({ hasText: 'orders' });
    await until('a rate of sends', async () => (await row.count()) === 1 && /orders blue [\d,]{3,}\s?\/s/.test((await row.innerText()).replace(/\s+/g, ' ')));
    assert.match((await row.innerText()).replace(/\s+/g, ' '), /ms 99 % within/);
    assert.match(await text(page, 'mesh'), /Clients [1-9]\d* connections? This proxy [\d,]+ requests\/s none failed in the last \d+ s blue name servers 127\.0\.0\.1:\d+ \S+ 127\.0\.0\.1:\d+ serving [\d,.]+ \/s/);
    await row.getByRole('button').click();
    await until('its requests', async () => /SEND_MESSAGE_V2 blue/.test(await text(page, 'details')));

    const form = page.getByTestId('explain');
    await form.getByRole('textbox').fill('orders');
    await form.getByRole('button').click();
    await until('the explanation', async () => /Route orders\. blue: 100 % on/.test((await form.innerText()).replace(/\s+/g, ' ')));
    assert.match(await text(page, 'route'), /orders topic prefix orders blue/);
    await picture(page, 'proxy', { fullPage: true });
    const dark = await opened(page.url(), { scheme: 'dark' });
    await until('dark', async () => (await dark.page.getByTestId('details').count()) === 1);
    await picture(dark.page, 'proxy-dark', { fullPage: true });
    const narrow = await opened(page.url(), { width: 390, height: 844 });
    await until('narrow', async () => (await narrow.page.getByTestId('topic').count()) > 0);
    const wide = await narrow.page.locator('main').evaluate((main) => main.scrollWidth - main.clientWidth);
    assert.ok(wide <= 0, `the narrow page is ${wide} px too wide`);
    await picture(narrow.page, 'proxy-narrow', { fullPage: true });

    assert.deepEqual(differences(await get(url, '/api/proxy'), proxy), []);
    assert.deepEqual(differences(await get(url, '/api/topics'), topics), []);
    assert.deepEqual(differences(await get(url, '/api/topics/orders'), openTopic), []);
    assert.match((await get(url, '/api/topics?sort=size')).error, /sort: expected one of rate, failures, name/);

    writeFileSync(mesh, `clusters: {blue: "${broker.found[0]}"}\nroutes: [{name: x, to: [{cluster: red}]}]\n`);
    await until('the error of the file', async () => /Needs attention.*stays in use: .*red/.test(await text(page, 'status')));
    await picture(page, 'proxy-wrong-file');
    assert.deepEqual(errors, []);
    assert.ok(requests.every((asked) => asked.startsWith(url)), requests.find((asked) => !asked.startsWith(url)));
  });

  /** Sends a message five times a second, until the returned function is called. */
  const keepSending = (port, ...options) => {
    const timer = setInterval(() => gantry(port, 'send', ...options).catch(() => {}), 200);
    cleanup.push(() => clearInterval(timer));
    return () => clearInterval(timer);
  };

  check('a broker that rejects every send is named, with the topic and the cause', async () => {
    const own = await startBroker(binary, join(dir, 'strict'), '--message-bytes-max=1kb');
    cleanup.push(own.stop);
    const { url, port } = await started('--namesrv', own.found[0]);
    await gantry(port, 'topic', 'create', 'orders');
    const { page } = await opened(url);
    const stop = keepSending(port, '--topic', 'orders', '--size', '5000');
    const verdict = /Needs attention All recent sends of topic orders failed with MESSAGE_ILLEGAL \(code 13\)\. Brokers that reject sends: broker-a/;
    await until('the outage', async () => verdict.test(await text(page, 'status')));
    stop();
    await until('its end', async () => !/Needs attention/.test(await text(page, 'status')));
  });

  check('the topics of a dead broker are named, also one that the proxy has not seen', async () => {
    const own = await startBroker(binary, join(dir, 'dying'), '--name', 'broker-b');
    cleanup.push(own.stop);
    const mesh = join(dir, 'two.yaml');
    writeFileSync(mesh, `clusters: {blue: "${broker.found[0]}", green: "${own.found[0]}"}\n`);
    for (const topic of ['seen', 'unseen']) await gantry(own.found[0].split(':')[1], 'topic', 'create', topic);
    const { url, port } = await started('--config', mesh);
    await gantry(port, 'send', '--topic', 'seen', '--body', 'x');
    const { page } = await opened(url);
    await own.stop();
    const stops = ['seen', 'unseen'].map((topic) => keepSending(port, '--topic', topic, '--body', 'x'));
    await until('both topics', async () => {
      const status = await text(page, 'status');
      return /of topic seen failed/.test(status) && /lookups of topic unseen failed/.test(status);
    });
    assert.doesNotMatch(await text(page, 'status'), /use other brokers/);
    for (const stop of stops) stop();
  });

  check('GivenABrokerThatHangs_WhenSomebodyWaitsForIt_ThenThePageSaysSo', async () => {
    const own = await startBroker(binary, join(dir, 'hanging'));
    cleanup.push(() => own.stop());
    const { url, port } = await started('--namesrv', own.found[0]);
    await gantry(port, 'topic', 'create', 'orders', '--queues', '2');
    await gantry(port, 'send', '--topic', 'orders', '--body', 'x');
    const { page } = await opened(url);
    await until('idle', async () => /idle .*last responded/.test(await text(page, 'broker')));
    own.signal('SIGSTOP');
    const sending = gantry(port, 'send', '--topic', 'orders', '--body', 'x').catch(() => {});
    await until('unresponsive', async () => /unresponsive/.test(await text(page, 'broker')));
    assert.equal(await page.getByTestId('status').getAttribute('data-level'), 'error');
    await picture(page, 'proxy-hanging');
    own.signal('SIGCONT');
    await sending;
  });
});
