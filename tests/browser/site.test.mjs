// The manual's site in Chromium, served below a path as on GitHub Pages: search, diagrams, and no other host.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { launch, skip } from './browser.mjs';

const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' };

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
    ['uncleanElection', 'failover/controller-configuration/'],
    ['gantry_rocketmq_group_lag_seconds', 'monitoring/exporter/'],
    ['主从切换', 'zh-CN/concepts/'],
  ]) {
    test(`a search for ${query} leads to its page`, () => visit('', async (page) => {
      await page.getByRole('textbox', { name: 'Search' }).pressSequentially(query);
      await page.locator(`.md-search-result__link[href*="${path}"]`).first().click();
      await page.waitForURL((url) => url.pathname.endsWith(path));
    }));
  }

  for (const path of ['concepts/', 'zh-CN/concepts/']) {
    test(`${path} shows four diagrams and the chart`, () => visit(path, async (page) => {
      for (const label of ['exporter', 'HPA', 'POP', 'Raft']) {
        await page.locator('.mermaid svg :is(text, p)', { hasText: label }).first().waitFor();
      }
      assert.ok(await page.locator('img[src$="delay-target.svg"]').evaluate((image) => image.naturalWidth > 0));
    }));
  }
});
