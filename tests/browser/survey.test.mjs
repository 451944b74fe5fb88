// The page of `gantry survey --report` in Chromium, with markup in the names that Prometheus returns.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { launch } from './browser.mjs';
import { binary, without } from './real.mjs';

const MARKUP = '"><img src=x onerror="document.title=1"></script><b>&amp;';

/** A Prometheus with one group of 8 members, whose load is a daily wave. */
function answer(request, response) {
  const parameters = new URL(request.url, 'http://127.0.0.1').searchParams;
  const [query, start, end, step] = ['query', 'start', 'end', 'step'].map((name) => parameters.get(name));
  const radiansPerSecond = (2 * Math.PI) / 86400;
  const offset = (time) => Math.round(200 * time - (120 / radiansPerSecond) * Math.sin(radiansPerSecond * time));
  const [group, topic] = [{ consumergroup: MARKUP }, { topic: MARKUP }];
  const known = [
    ['count by', topic, () => 8],
    ['sum without (partition)', { ...group, ...topic, cluster: MARKUP }, offset],
    ['kafka_consumergroup_members', group, () => 8],
    ['kafka_consumergroup_current_offset', { ...group, ...topic }, offset],
    ['kafka_topic_partition_current_offset', topic, offset],
  ].find(([text]) => query.includes(text) && /kafka_(consumergroup_(members|current)|topic)/.test(query));
  const times = Array.from({ length: (end - start) / step + 1 }, (_, index) => Number(start) + index * step);
  const result = known ? [{ metric: known[1], values: times.map((time) => [time, `${known[2](time)}`]) }] : [];
  response.end(JSON.stringify({ status: 'success', warnings: [MARKUP], data: { resultType: 'matrix', result } }));
}

describe('the survey page', { skip: without }, () => {
  let browser, directory;
  before(async () => {
    browser = await launch();
    directory = mkdtempSync(join(tmpdir(), 'survey-'));
  });
  after(async () => {
    await browser.close();
    rmSync(directory, { recursive: true });
  });

  async function report(flags, width = 1280) {
    const file = join(directory, 'page.html');
    await promisify(execFile)(binary, ['survey', ...flags, '--report', file]);
    const page = await browser.newPage({ viewport: { width, height: 860 } });
    const problems = [];
    page.on('request', (request) => request.isNavigationRequest() || problems.push(request.url()));
    page.on('pageerror', (error) => problems.push(error.message));
    page.on('console', (message) => problems.push(message.text()));
    await page.goto(pathToFileURL(file).href);
    return { page, problems };
  }

  test('the example has a total, charts and a table that sorts, and fits a phone', async () => {
    const { page, problems } = await report(['--example'], 390);
    assert.match(await page.locator('h1').innerText(), /would have saved at least [\d,]+ of [\d,]+ member-hours/);
    assert.equal(await page.locator('section h3').first().innerText(), 'order-fulfilment kafka');
    assert.ok((await page.locator('path.scaled').count()) >= 4);
    const column = (number) => page.locator(`#groups tbody td:nth-child(${number})`).allInnerTexts();
    await page.getByRole('button', { name: 'Member-hours' }).click();
    assert.deepEqual(await column(3), ['4,032', '2,688', '2,016', '1,344', '672', '504']);
    await page.getByRole('button', { name: 'Member-hours' }).press('Enter');
    assert.equal((await column(3))[0], '504');
    await page.getByRole('button', { name: 'Group' }).click();
    assert.equal((await column(1))[0].trim(), 'audit-log');
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= window.innerWidth));
    assert.deepEqual(problems, []);
  });

  /** The cells and swatches that lie beyond the right edge, or that a printer would leave blank. */
  const hidden = (page) =>
    page.evaluate(() => [
      ...[...document.querySelectorAll('th, td')].filter((cell) => cell.getBoundingClientRect().right > innerWidth),
      ...[...document.querySelectorAll('.legend i')].filter((i) => getComputedStyle(i).borderTopWidth === '0px'),
    ].map((element) => element.outerHTML));

  test('a phone shows every figure with its heading, and chart labels that can be read', async () => {
    const { page } = await report(['--example'], 390);
    assert.deepEqual(await hidden(page), []);
    const heading = (cell) => getComputedStyle(cell, '::before').content;
    assert.equal(await page.locator('td.saving').first().evaluate(heading), '"Saving"');
    assert.ok((await page.locator('.cards b').first().boundingBox()).y < 700);
    assert.ok((await page.locator('svg text').first().boundingBox()).height >= 11);
  });

  test('all columns of both reports fit on A4', async () => {
    const printableWidth = 700;
    const { page } = await report(['--example'], printableWidth);
    await page.emulateMedia({ media: 'print' });
    assert.deepEqual(await hidden(page), []);
    const file = join(directory, 'simulation.html');
    const policy = fileURLToPath(new URL('../../examples/policies/threshold.yaml', import.meta.url));
    const flags = ['--policy', policy, '--load', 'burst', '--target-delay', '30s', '--report', file];
    await promisify(execFile)(binary, ['simulate', ...flags]);
    await page.goto(pathToFileURL(file).href);
    assert.deepEqual(await hidden(page), []);
  });

  test('the headline claims no target that groups miss', async () => {
    for (const flags of [['--target-delay', '5s'], ['--startup', '20m', '--rebalance-pause', '5m']]) {
      const { page } = await report(['--example', ...flags]);
      const text = await page.locator('h1').innerText();
      const meeting = await page.locator('#groups tbody td[data-label="Predicted late"]:not(.late)').count();
      assert.ok(meeting < 6 && /(would|might) miss the target/.test(text), text);
      assert.equal(Number(/ in (\d) group/.exec(text)?.[1] ?? 0), meeting);
    }
  });

  test('the rows that are not marked add up to the total and the headline', async () => {
    const { page } = await report(['--example', '--startup', '5m']);
    const saved = async (rows) => (await page.locator(`#groups ${rows} td[data-label="Hours saved"]`).allInnerTexts())
      .reduce((sum, text) => sum + Number(text.replaceAll(',', '')), 0);
    assert.ok((await page.locator('tr.apart').count()) > 0);
    assert.ok(Math.abs((await saved('tbody tr:not(.apart)')) - (await saved('tfoot'))) <= 3);
    assert.ok((await page.locator('h1').innerText()).includes((await saved('tfoot')).toLocaleString('en')));
  });

  test('the result of an applied object comes first, and fits a phone and A4', async () => {
    const server = createServer(answer).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const metadata = { bootstrapServers: 'kafka:9092', consumerGroup: MARKUP };
    const file = join(directory, 'applied.json');
    writeFileSync(file, JSON.stringify({
      apiVersion: 'keda.sh/v1alpha1',
      kind: 'ScaledObject',
      metadata: { name: 'billing', namespace: 'shop', creationTimestamp: '2020-01-01T00:00:00Z' },
      spec: { scaleTargetRef: { name: 'billing' }, triggers: [{ type: 'kafka', metadata }] },
      status: { originalReplicaCount: 16 },
    }));
    const flags = ['--prometheus', `http://127.0.0.1:${server.address().port}`, '--range', '1d', '-f', file];
    const { page, problems } = await report(flags, 390).finally(() => server.close());
    assert.equal(await page.locator('h1').innerText(),
      'Scaling saved 192 of 384 pod-hours (50 %) in 1 workload that met its target.');
    assert.equal(await page.locator('#results tbody td[data-label="Late"]').innerText(), '0 %');
    assert.deepEqual(await hidden(page), []);
    await page.setViewportSize({ width: 700, height: 860 });
    await page.emulateMedia({ media: 'print' });
    assert.deepEqual(await hidden(page), []);
    assert.equal(await page.locator('img').count(), 0);
    assert.deepEqual(problems, []);
  });

  test('markup in names stays text', async () => {
    const server = createServer(answer).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const flags = ['--prometheus', `http://127.0.0.1:${server.address().port}`, '--range', '1d'];
    const { page, problems } = await report(flags).finally(() => server.close());
    assert.equal(await page.locator('summary').innerText(), MARKUP);
    assert.equal(await page.locator('#groups td').first().getAttribute('data-key'), MARKUP);
    assert.equal(await page.locator('section h3').innerText(), `${MARKUP} ${MARKUP}`);
    assert.equal(await page.locator('img').count(), 0);
    assert.equal(await page.title(), 'Consumer group survey');
    assert.deepEqual(problems, []);
  });
});
