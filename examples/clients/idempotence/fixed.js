// Sends ten payments. The producer numbers its batches, so a broker recognises one that comes again.
const { Kafka, logLevel } = require("kafkajs");

const kafka = new Kafka({
  brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(","),
  clientId: "payments",
  logLevel: logLevel.NOTHING,
  requestTimeout: 5000,
  retry: { retries: 100, maxRetryTime: 1000 },
});

async function main() {
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  for (let number = 1; number <= 10; number++) {
    const payment = { key: "account", value: `payment ${number}`, timestamp: Date.now() };
    await producer.send({ topic: "payments", messages: [payment] });
  }
  await producer.disconnect();
  console.log("Ten payments were acknowledged.");
}

main();
