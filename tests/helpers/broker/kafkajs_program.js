// Produces numbers to the topic t and reads them in a group: node kafkajs_program.js HOSTS COUNT
// It prints "half" when it has read half of them, and goes on after a line of input.
const { once } = require("node:events");
const { Kafka, Partitioners, logLevel } = require("kafkajs");

const [hosts, count] = [process.argv[2], Number(process.argv[3])];
const retry = { retries: 100, maxRetryTime: 500 };
const kafka = new Kafka({ brokers: hosts.split(","), logLevel: logLevel.NOTHING, retry });

async function main() {
  const [admin, consumer] = [kafka.admin(), kafka.consumer({ groupId: "g", maxWaitTimeInMs: 200, retry })];
  const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner, retry });
  await Promise.all([admin.connect(), consumer.connect(), producer.connect()]);
  await admin.describeConfigs({ resources: [{ type: 2, name: "t" }], includeSynonyms: true });
  const seen = new Set();
  await consumer.subscribe({ topic: "t", fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void seen.add(String(message.value)) });

  async function exchange(first, end) {
    const numbers = Array.from({ length: end - first }, (_, index) => String(first + index));
    await producer.send({ topic: "t", messages: numbers.map((each) => ({ key: each, value: each })) });
    while (seen.size < end) await new Promise((resolve) => setTimeout(resolve, 50));
  }

  await exchange(0, count / 2);
  console.log("half");
  await once(process.stdin, "data");
  await exchange(count / 2, count);
  await Promise.all([admin.disconnect(), consumer.disconnect(), producer.disconnect()]);
  console.log(`seen ${seen.size}`);
}

main().then(() => process.exit(0));
