import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;

/** Sends keyed records at a steady rate, without waiting for answers. Arguments: SERVERS RUN RATE ACKS. */
public final class Produce {
    public static void main(String[] arguments) {
        String run = arguments[1];
        long period = 1_000_000_000L / Integer.parseInt(arguments[2]);
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "acks", arguments[3]);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        int partitions = producer.partitionsFor("orders").size();
        Thread input = Events.watchInput();
        long start = System.nanoTime();
        for (int number = 0; input.isAlive(); number++) {
            LockSupport.parkNanos(start + number * period - System.nanoTime());
            String key = "k" + number;
            String id = run + "." + number;
            // The producer's own rule. A record that fails does not report its partition.
            int partition = Utils.toPositive(Utils.murmur2(key.getBytes())) % partitions;
            Events.print("begin " + id + " orders/" + partition);
            producer.send(new ProducerRecord<>("orders", key, id), (stored, error) -> {
                String outcome = error == null ? "ok" : error.getClass().getSimpleName();
                Events.print("end " + id + " " + outcome);
            });
        }
        producer.close(Duration.ofSeconds(5));
    }
}
