import java.time.Duration;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;

/** Sends keyed records without waiting for answers. Arguments: RUN RATE. Its settings are the system properties. */
public final class Produce {
    public static void main(String[] arguments) {
        String run = arguments[0];
        var producer = new KafkaProducer<>(System.getProperties(), new StringSerializer(), new StringSerializer());
        int partitions = producer.partitionsFor("orders").size();
        Thread input = Events.watchInput();
        var workload = new Workload(Integer.parseInt(arguments[1]), 0);
        for (int number = 0; input.isAlive(); number++) {
            String key = "k" + workload.next();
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
