// The manual's site in Chromium, served below a path as on GitHub Pages: search, diagrams, and no other host.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { launch, skip } from './browser.mjs';

const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' };
const DOCS = fileURLToPath(new URL('../../docs', import.meta.url));

// What people type for a task, by the page that they need.
const TASKS = {
  'install/': ['install', 'docker image', '安装', '部署'],
  'upgrade/': ['upgrade', 'rollback', '升级'],
  'autoscaling/keda/': ['getting started', 'scale to zero', 'keda'],
  'autoscaling/scaler/': ['scale down too slow', 'not scaling down'],
  'autoscaling/observe/': ['dry run', 'dry-run', 'shadow mode', '试运行', 'simulate', 'capacity planning', '容量规划'],
  'autoscaling/operations/': ['uninstall', 'Flux', 'argocd', 'pause', 'scalingModifiers', '卸载'],
  'autoscaling/delay-target/': ['delay target', 'latency SLO'],
  'autoscaling/kafka/': ['kafka streams'],
  'autoscaling/trigger-sources/': ['cron', 'scheduled scaling', '定时扩容'],
  'monitoring/lag/': ['consumer lag', 'backlog', 'dead letter queue', '消息积压', '消息堆积', '死信队列', '事务消息'],
  'monitoring/exporter/': ['monitoring', '监控'],
  'monitoring/alerts/': ['alerting', 'grafana', '告警', 'log level', '日志'],
  'mesh/proxy-access-control/': ['acl', 'authentication', 'permissions', '权限', '权限控制', '鉴权'],
  'mesh/proxy-deployment/': ['rate limit', '限流', '证书'],
  'mesh/proxy-routing/': ['canary', 'traffic splitting', '灰度', '灰度发布'],
  'mesh/pull-via-pop/': ['idle consumers', 'message ordering', '顺序消息'],
  'mesh/sidecar/': ['sidecar', '服务网格'],
  'failover/controller/': ['failover', 'high availability'],
  'failover/controller-semantics/': ['split brain', '脑裂'],
  'failover/controller-migration/': ['migrate from DLedger', '迁移'],
  'failover/controller-recovery/': ['backup', 'disaster recovery', '备份'],
  'performance/': ['benchmark', '性能'],
  'zh-CN/controller/': ['高可用', '消息丢失'],
  'zh-CN/delay-target/': ['延迟目标', '消费延迟'],
  'zh-CN/keda/': ['弹性伸缩', '自动扩缩容', '扩容'],
};

// Whole lines, as they are copied from a log or from kubectl.
const PASTED_ERRORS = {
  'autoscaling/scaler/': [
    'no metric specs returned from scalers',
    'no metric specs',
    'Warning KEDAScalerFailed keda-operator error: no metric specs returned from scalers',
  ],
  'autoscaling/kafka-security/': ['SSL handshake failed: error:0A000086:SSL routines::certificate verify failed'],
  'autoscaling/kafka/': ['org.apache.kafka.streams.errors.MissingSourceTopicException: One or more source topics were missing'],
  'autoscaling/kafka-trigger/': ['orders[3]: committed offset 1200 is beyond the log end 800'],
  'mesh/xds/': ['CODE: 14 DESC: control plane unavailable: connection refused'],
};

/** [page, message] for each message that starts a row of a troubleshooting table. */
function documentedErrors() {
  const folders = readdirSync(DOCS, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return ['', ...folders.map(({ name }) => `${name}/`)]
    .flatMap((folder) => readdirSync(join(DOCS, folder)).filter((name) => name.endsWith('.md')).map((name) => folder + name))
    .flatMap((file) => {
      const section = readFileSync(join(DOCS, file), 'utf8').match(/^##+ .*troubleshooting$([^]*?)(?=^## |(?![^]))/im);
      const messages = [...(section?.[1] ?? '').matchAll(/^\| `([^`]+ [^`]+)`/gm)];
      return messages.map(([, message]) => [file.replace(/\.md$/, '/'), message]);
    });
}

const pairs = (queries) => Object.entries(queries).flatMap(([path, listed]) => listed.map((query) => [path, query]));

describe('the manual', { skip }, () => {
  let directory, server, browser, base;

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'gantry-site-'));
    const build = fileURLToPath(new URL('../../tools/docs', import.meta.url));
    execFileSync(build, ['build', '--site-dir', join(directory, 'gantry')]);
    server = createServer((request, response) => {
      const file = join(directory, new URL(request.url, base).pathname.replace(/\/$/, '/index.html'));
      if (!existsSync(file)) return response.writeHead(404).end();
      return response.writeHead(200, { 'content-type': TYPES[extname(file)] ?? 'text/plain' }).end(readFileSync(file));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    base = `http://127.0.0.1:${server.address().port}/gantry/`;
    browser = await launch();
  });

  after(async () => {
    await browser?.close();
    server?.close();
    rmSync(directory, { recursive: true, force: true });
  });

  /** Runs `check` on a page. Requests to other hosts are blocked, and fail the test like any error. */
  async function visit(path, check) {
    const context = await browser.newContext({ viewport: { width: 1280, height: 860 } });
    context.setDefaultTimeout(120_000);
    const problems = [];
    await context.route((url) => !url.href.startsWith(base), (route) => {
      problems.push(route.request().url());
      return route.abort();
    });
    const page = await context.newPage();
    page.on('pageerror', (error) => problems.push(error.message));
    page.on('response', (response) => response.status() >= 400 && problems.push(response.url()));
    // The theme draws each diagram in a closed shadow root, where locators cannot look.
    await page.addInitScript(`const attach = Element.prototype.attachShadow;
      Element.prototype.attachShadow = function () { return attach.call(this, { mode: 'open' }); };`);
    await page.goto(base + path);
    await check(page);
    await context.close();
    assert.deepEqual(problems, []);
  }

  for (const [query, path] of [
    ['uncleanElection', 'failover/controller/'],
    ['gantry_rocketmq_group_lag_seconds', 'monitoring/exporter/'],
    ['主从切换', 'zh-CN/concepts/'],
  ]) {
    test(`a search for ${query} leads to its page`, () => visit('', async (page) => {
      await page.getByRole('textbox', { name: 'Search' }).pressSequentially(query);
      await page.locator(`.md-search-result__link[href*="${path}"]`).first().click();
      await page.waitForURL((url) => url.pathname.endsWith(path));
    }));
  }

  /** For each query, the best section of the first three pages. It asks the theme's worker, since typing is slow. */
  function search(page, queries) {
    return page.evaluate(async (all) => {
      const { document, Worker } = globalThis;
      const worker = new Worker(JSON.parse(document.getElementById('__config').textContent).search);
      const call = (type, data) => new Promise((resolve) => {
        worker.onmessage = (event) => resolve(event.data.data);
        worker.postMessage({ type, data });
      });
      const [SETUP, QUERY] = [0, 2];
      await call(SETUP, { ...await (await fetch('search/search_index.json')).json(), options: {} });
      const results = [];
      for (const query of all) results.push((await call(QUERY, query)).items.slice(0, 3).map(([best]) => best.location));
      return results;
    }, queries);
  }

  for (const [name, cases, anchor] of [
    ['the usual words for a task find its page', pairs(TASKS), ''],
    ['a pasted error finds its troubleshooting entry', pairs(PASTED_ERRORS), '#error-'],
    ['every documented error finds its troubleshooting entry', documentedErrors(), '#error-'],
  ]) {
    test(`${name} among the first three results`, () => visit('', async (page) => {
      assert.ok(cases.length > 0);
      const results = await search(page, cases.map(([, query]) => query));
      const found = (path, location) => location.split('#')[0] === path && location.startsWith(path + anchor);
      const missed = cases
        .map(([path, query], index) => ({ query, path, results: results[index] }))
        .filter(({ path, results: locations }) => !locations.some((location) => found(path, location)));
      assert.deepEqual(missed, []);
    }));
  }

  test('the result for an error leads to its row', () => visit('', async (page) => {
    await page.getByRole('textbox', { name: 'Search' }).pressSequentially('no metric specs returned from scalers');
    await page.locator('.md-search-result__link[href*="#error-no-metric-specs"]').click();
    await page.locator('tr[id^="error-no-metric-specs"]', { hasText: 'no metric specs returned from scalers' }).waitFor();
  }));

  for (const path of ['concepts/', 'zh-CN/concepts/']) {
    test(`${path} shows four diagrams and the chart`, () => visit(path, async (page) => {
      for (const label of ['exporter', 'HPA', 'POP', 'Raft']) {
        await page.locator('.mermaid svg :is(text, p)', { hasText: label }).first().waitFor();
      }
      assert.ok(await page.locator('img[src$="delay-target.svg"]').evaluate((image) => image.naturalWidth > 0));
    }));
  }
});
