// The consumers of failing.py, with the Node client.
const { ConsumeResult, PushConsumer } = require("rocketmq-client-nodejs");

function start(consumerGroup, topic) {
  const calls = new Map();
  const consume = (got) => {
    const [name, failures] = got.body.toString().split(" ");
    calls.set(name, (calls.get(name) ?? 0) + 1);
    console.log(`call ${consumerGroup} ${name} ${got.deliveryAttempt} ${Date.now()}`);
    const fails = process.argv[3] === "fail" && calls.get(name) <= Number(failures);
    return fails ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
  };
  const config = { endpoints: process.argv[2], namespace: "", consumerGroup, subscriptions: new Map([[topic, "*"]]) };
  return new PushConsumer({ ...config, messageListener: { consume } }).startup();
}

async function main() {
  for (let i = 4; i < process.argv.length; i += 2) await start(process.argv[i], process.argv[i + 1]);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
