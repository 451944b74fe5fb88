// The page of a real `gantry controller` with brokers of ours (brokers.mjs).
// Variables of the environment: real.mjs.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { launch, open } from './browser.mjs';
import { Broker, freePort, startController } from './brokers.mjs';
import { controller, differences, elections, openSet, sets } from './contract.mjs';
import { startGantry } from './gantry.mjs';
import { binary, get, picture, runPrinted, waiter, without } from './real.mjs';

const check = (name, run) => test(name, { skip: without, timeout: 90_000 }, run);
const until = waiter(20_000);

const MANY = 10_000;

describe('the page of a real gantry controller', () => {
  let browser;
  let dir;
  let used = 0;
  const cleanup = [];

  const start = async (more) => {
    const started = await startController(binary, join(dir, `data${(used += 1)}`), more);
    cleanup.push(started.stop);
    return started;
  };
  const startThree = async () => {
    const ports = [await freePort(), await freePort(), await freePort()];
    const peers = ports.map((port, n) => `n${n}-127.0.0.1:${port}`).join(';');
    const data = join(dir, `three${(used += 1)}`);
    const startNode = async (n) => {
      const node = await startGantry(binary, ['controller', '--self', `n${n}`, '--peers', peers, '--data', `${data}-${n}`, '--http', '127.0.0.1:0'], [/page (http:[^\s,]+)/]);
      cleanup.push(node.stop);
      return node;
    };
    return { ports, startNode, nodes: [await startNode(0), await startNode(1), await startNode(2)] };
  };
  const opened = async (url, options) => {
    const shown = await open(browser, url, options);
    cleanup.push(() => shown.close());
    return shown;
  };
  const ready = (url) => until('ready', async () => (await fetch(new URL('/readyz', url))).ok);
  const row = (page, name) => page.getByTestId('set').filter({ hasText: name });
  const join_ = async (port, name) => {
    const broker = await Broker.join(port, 'Shop', name);
    cleanup.push(() => broker.die());
    return broker;
  };

  before(async () => {
    if (without) return;
    dir = mkdtempSync(join(tmpdir(), 'gantry-controller-'));
    browser = await launch();
  });
  after(async () => {
    for (const undo of cleanup.reverse()) await undo();
    await browser?.close();
    if (dir) rmSync(dir, { recursive: true, force: true });
  });

  check('GivenNoBroker_WhenOpened_ThenThePageSaysWhatToDo', async () => {
    const { url, port } = await start();
    await ready(url);
    const { page, errors } = await opened(url);
    await until('the empty page', async () => (await page.getByTestId('empty').count()) === 1);
    assert.match(await page.getByTestId('empty').innerText(), new RegExp(`No brokers registered[\\s\\S]*controllerAddr=127\\.0\\.0\\.1:${port}[\\s\\S]*minInSyncReplicas=2`));
    assert.match(await page.getByTestId('empty').innerText(), /haHousekeepingInterval=3600000/);
    assert.match((await runPrinted(await page.getByText('gantry controller status').innerText())).stdout, /leader/);
    assert.match(await page.getByTestId('members').innerText(), /n0\s*leader/);
    await picture(page, 'controller-empty');
    assert.deepEqual(errors, []);
  });

  check('GivenABrokerOfAnUnknownSet_WhenOpened_ThenAnAlertNamesItAndTheFix', async () => {
    const { url, port } = await start();
    await ready(url);
    const broker = await join_(port, 'orders-a');
    broker.name = '<b>legacy</b>';
    const { page, errors } = await opened(url);
    await until('the alert', async () => (await page.getByTestId('alerts').count()) === 1);
    assert.match(await page.getByTestId('alerts').innerText(), /<b>legacy<\/b>[\s\S]*register them again/);
    assert.match(await page.getByTestId('status').innerText(), /Some brokers cannot fail over/);
    assert.deepEqual(differences(await get(url, '/api/controller'), controller), []);
    await picture(page, 'controller-alert');
    assert.deepEqual(errors, []);
  });

  check('GivenSets_WhenAMasterDies_ThenStatesMembersAndElectionsWithReasonsShow', async () => {
    const { url, port } = await start();
    await ready(url);
    const [a1, a2] = [await join_(port, 'orders-a'), await join_(port, 'orders-a')];
    const [b1, b2] = [await join_(port, 'orders-b'), await join_(port, 'orders-b')];
    await join_(port, 'invoices-a');
    await a1.inSync([1, 2], 1);
    await b1.inSync([1, 2], 1);
    assert.equal(a2.id, 2);
    const { page, errors, requests } = await opened(url);
    await until('all healthy', async () => /All 3 sets are healthy/.test(await page.getByTestId('status').innerText()));
    assert.match(await row(page, 'orders-a').innerText(), /Shop[\s\S]*healthy[\s\S]*1[\s\S]*1, 2[\s\S]*2 of 2/);

    b1.die();
    await until('orders-b has master 2', async () => /degraded[\s\S]*2 127\.9\./.test((await row(page, 'orders-b').innerText()).replace(/\s+/g, ' ')));
    assert.match(await page.getByTestId('status').innerText(), /1 of 3 sets is degraded/);
    await row(page, 'orders-b').getByRole('button').click();
    const details = page.getByTestId('details');
    await until('its elections', async () => /instead of 1: the connection of the master closed/.test(await details.innerText()));
    const text = await details.innerText();
    assert.match(text, /1 127\.9\.\S+ offline not in sync/);
    assert.match(text, new RegExp(String.raw`2 127\.9\.\S+ master alive in sync epoch ${b2.epoch}, offset [\d,]+`));
    assert.match(text, /the first master of the set/);
    assert.match(text, new RegExp(String.raw`2: elected \(in sync, epoch ${b2.epoch},`));
    assert.match(await page.getByTestId('elections').innerText(), new RegExp(String.raw`orders-b\s*master 2 \(epoch ${b2.epoch + 1}\) instead of 1`));
    await picture(page, 'controller-sets', { fullPage: true });
    const dark = await opened(page.url(), { scheme: 'dark' });
    await until('dark', async () => (await dark.page.getByTestId('details').count()) === 1 && /elected/.test(await dark.page.getByTestId('details').innerText()));
    await picture(dark.page, 'controller-sets-dark', { fullPage: true });
    const narrow = await opened(page.url(), { width: 390, height: 844 });
    await until('narrow', async () => (await narrow.page.getByTestId('set').count()) === 3);
    const wide = await narrow.page.locator('main').evaluate((main) => main.scrollWidth - main.clientWidth);
    assert.ok(wide <= 0, `the narrow page is ${wide} px too wide`);
    await picture(narrow.page, 'controller-narrow');

    b2.die();
    await until('orders-b has none', async () => /no master/.test(await row(page, 'orders-b').innerText()));
    assert.equal(await page.getByTestId('status').getAttribute('data-level'), 'error');
    assert.match((await page.getByTestId('next-steps').innerText()).replace(/\s+/g, ' '), /Start broker 2 \(127\.9\.\S+\): it was in sync/);
    assert.match(await details.innerText(), /In sync: 2 \(epoch \d+\)/);
    await picture(page, 'controller-no-master', { fullPage: true });
    await page.getByLabel('No master').check();
    await until('only that', async () => (await page.getByTestId('set').count()) === 1);
    assert.match(page.url(), /state=no_master/);

    assert.deepEqual(differences(await get(url, '/api/controller'), controller), []);
    assert.deepEqual(differences(await get(url, '/api/sets'), sets), []);
    assert.deepEqual(differences(await get(url, '/api/sets/orders-b'), openSet), []);
    assert.deepEqual(differences(await get(url, '/api/elections'), elections), []);
    assert.deepEqual(errors, []);
    assert.ok(requests.every((asked) => asked.startsWith(url)), requests.find((asked) => !asked.startsWith(url)));
  });

  check('GivenNoGroupYetOrNoLeader_WhenOpened_ThenThePageSaysWhomItWaitsFor', async () => {
    const other = await freePort();
    const { url } = await start({ others: [`n1-127.0.0.1:${other}`] });
    assert.equal((await fetch(new URL('/readyz', url))).status, 503);
    const { page } = await opened(url);
    await until('the reason', async () => /not ready: .*waiting for n1/.test(await page.getByTestId('why').innerText()));
    assert.match(await page.getByTestId('status').innerText(), /Waiting to join a group/);
    await picture(page, 'controller-forming');
  });

  check('GivenAThirdOfTheGroupAlone_WhenOpened_ThenNobodyLeadsAndWhatWasAppliedShows', async () => {
    const { ports, nodes } = await startThree();
    const [url] = nodes[0].found;
    await ready(url);
    const master = await join_(ports[0], 'orders-a');
    await nodes[2].stop();
    for (const n of [0, 1]) {  // one of them is a follower, which hears nothing of it by itself
      const { page: ofOne } = await opened(nodes[n].found[0]);
      await until('n2 is unreachable', async () => /n2\s*(follower|learner|voter)\s*unreachable/.test(await ofOne.getByTestId('members').innerText()));
      await picture(ofOne, `controller-silent-member-${n}`);
    }
    await nodes[1].stop();
    const { page } = await opened(url);
    await until('nobody leads', async () => /No leader elected/.test(await page.getByTestId('status').innerText()));
    assert.equal(await page.getByTestId('set').count(), 1);
    assert.match(await page.getByTestId('why').innerText(), /a majority of the controllers must run[\s\S]*Showing its last applied state/);
    assert.match(await page.getByTestId('members').innerText(), /n1\s*voter\s*may be down/);
    master.die();
    await until('no live master', async () => (await page.getByTestId('set').getAttribute('data-state')) === 'no_master');
    assert.equal((await get(url, '/api/sets?state=no_master')).matching, 1);
    await picture(page, 'controller-no-leader');
    await nodes[0].stop();
    await until('stale', async () => (await page.getByTestId('connection').count()) === 1);
    assert.match(await page.getByTestId('connection').innerText(), /Everything below is stale/);
  });

  check("the command on a follower's page elects a broker when the only in-sync one is lost", async () => {
    const { ports, nodes } = await startThree();
    for (const node of nodes) await ready(node.found[0]);
    const follower = (await get(nodes[0].found[0], '/api/controller')).role === 'leader' ? 1 : 0;
    const [url] = nodes[follower].found;
    const master = await join_(ports[follower], 'orders-a');
    await join_(ports[follower], 'orders-a');
    const { page } = await opened(url);
    await row(page, 'orders-a').getByRole('button').click();
    master.die();
    await until('no stored master', async () => (await get(url, '/api/sets')).sets[0].master_id === null);
    const [command] = /gantry controller elect .*/.exec(await page.getByTestId('next-steps').innerText());
    const isTooEarly = (error) => assert.match(error.stderr, /the leader is new.*try again in a few seconds/);
    await until('a leader that has heard every broker', () => runPrinted(command).catch(isTooEarly));
    await until('broker 2 as the master', async () => (await get(url, '/api/sets')).sets[0].master_id === 2);
  });

  check('a restarted controller does not vouch for a master that has died meanwhile', async () => {
    const { ports, nodes, startNode } = await startThree();
    await ready(nodes[0].found[0]);
    const master = await join_(ports[0], 'orders-a');
    await until('the set everywhere', async () => (await Promise.all(nodes.map((node) => get(node.found[0], '/api/sets')))).every((list) => list.sets[0]?.master_id === 1));
    for (const node of nodes) await node.stop();
    master.die();
    const urls = [];
    for (const n of [0, 1, 2]) urls.push((await startNode(n)).found[0]);
    const seen = new Set();
    await until('the verdict of all', async () => {
      const states = await Promise.all(urls.map(async (url) => (await get(url, '/api/sets')).sets[0]?.state ?? 'unknown'));
      for (const state of states) seen.add(state);
      return states.every((state) => state === 'no_master');
    });
    assert.deepEqual([...seen].filter((state) => state !== 'new'), ['unknown', 'no_master']); // A set is new until its election is replayed.
  });

  check('GivenTenThousandSets_WhenSearchedFilteredAndPaged_ThenThePageStaysQuick', async () => {
    const { url, port } = await start();
    await ready(url);
    // not waited for in one piece: the controller's log, a line for each election, is read here meanwhile
    await promisify(execFile)(binary, ['bench', 'controller', '--endpoints', `127.0.0.1:${port}`, '--case', 'alter', '--sets', String(MANY), '--in-flight', '256', '--seconds', '0.1', '--keep']);
    await join_(port, 'orders-a');
    const { page, errors } = await opened(url);
    await page.getByTestId('pager').waitFor();
    assert.match(await page.getByTestId('pager').innerText(), /1 to 100 of 10,001/);
    await picture(page, 'controller-many');
    const began = Date.now();
    await page.getByLabel('Search cluster, set or address').fill('ORDERS-');
    await until('the search', async () => (await page.getByTestId('set').count()) === 1);
    assert.ok(Date.now() - began < 3_000, `the search took ${Date.now() - began} ms`);
    assert.match(await row(page, 'orders-a').innerText(), /healthy/);
    await page.getByLabel('Search cluster, set or address').fill('');
    await until('all again', async () => (await page.getByTestId('set').count()) === 100);
    await page.getByTestId('pager').getByRole('button', { name: 'Next' }).click();
    await until('the next page', async () => /101 to 200/.test(await page.getByTestId('pager').innerText()));
    const asked = performance.now();
    const answer = await get(url, '/api/sets?search=bench&sort=changed&limit=500');
    assert.equal(answer.sets.length, 500);
    assert.ok(performance.now() - asked < 1_000);
    assert.deepEqual(errors, []);
  });
});
