// Makes docs/failover/controller-page.png: a real controller's dashboard after one of its simulated masters has failed.
//
//   node tests/browser/controller_screenshot.mjs build/release/gantry [docs/failover/controller-page.png]
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { launch, open } from './browser.mjs';
import { Broker, freePort } from './brokers.mjs';
import { startGantry } from './gantry.mjs';
import { waiter } from './real.mjs';

const [binary, file = 'docs/failover/controller-page.png'] = process.argv.slice(2);
const directory = mkdtempSync(join(tmpdir(), 'gantry-controller-'));
const brokers = [];
let controller;
let browser;
try {
  const port = await freePort();
  const config = join(directory, 'controller.yaml');
  writeFileSync(config, JSON.stringify({
    self: 'n0',
    peers: { n0: `127.0.0.1:${port}` },
    dataDirectory: join(directory, 'data'),
    notifyBrokerRoleChanged: false, // The brokers' addresses are made up, so nothing may connect to them.
  }));
  const args = ['controller', '--config', config, '--http', '127.0.0.1:0'];
  controller = await startGantry(binary, args, [/page (http:[^\s,]+)/]);
  const [url] = controller.found;
  browser = await launch();
  await waiter(20_000)('a leader', async () => (await fetch(new URL('/readyz', url))).ok);
  for (const name of ['orders-a', 'orders-a', 'orders-b', 'orders-b', 'invoices-a']) {
    brokers.push(await Broker.join(port, 'Shop', name));
  }
  const [masterA, , masterB] = brokers;
  await masterA.inSync([1, 2], 1);
  await masterB.inSync([1, 2], 1);
  masterB.die();

  const { page } = await open(browser, url);
  await page.getByTestId('set').filter({ hasText: 'degraded' }).getByRole('button').click();
  await page.getByTestId('details').filter({ hasText: 'instead of 1' }).waitFor();
  await page.screenshot({ path: file, fullPage: true });
} finally {
  for (const broker of brokers) broker.die();
  await browser?.close();
  await controller?.stop();
  rmSync(directory, { recursive: true, force: true });
}
