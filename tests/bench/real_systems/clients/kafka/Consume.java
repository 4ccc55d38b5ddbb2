import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Reads as a member of a group, and leaves it at the end. Its settings are the system properties. */
public final class Consume {
    private static volatile boolean isTerminated;

    public static void main(String[] arguments) {
        var closed = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            isTerminated = true;
            closed.join();
        }));
        var settings = System.getProperties();
        Thread input = Events.watchInput();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            Set<TopicPartition> owned = Set.of();
            while (input.isAlive() && !isTerminated) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    Events.print("read " + record.value() + " orders/" + record.partition() + " " + record.offset());
                }
                if (!consumer.assignment().equals(owned)) {
                    owned = consumer.assignment();
                    Events.print("owns " + owned.stream().map(Object::toString).collect(Collectors.joining(" ")));
                }
            }
        } finally {
            closed.complete(null);
        }
    }
}
