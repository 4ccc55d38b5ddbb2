import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Reads as a member of a group, and leaves it at the end. Arguments: SERVERS GROUP ASSIGNOR. */
public final class Consume {
    public static void main(String[] arguments) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", arguments[0],
                "group.id", arguments[1],
                "group.protocol", "classic",
                "partition.assignment.strategy", "org.apache.kafka.clients.consumer." + arguments[2]);
        Thread input = Events.watchInput();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            Set<TopicPartition> owned = Set.of();
            while (input.isAlive()) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    Events.print("read " + record.value());
                }
                if (!consumer.assignment().equals(owned)) {
                    owned = consumer.assignment();
                    Events.print("owns " + owned.stream().map(Object::toString).collect(Collectors.joining(" ")));
                }
            }
        }
    }
}
