import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Answers each line of its input with a line of JSON, which is null if the cluster fails. Argument: SERVERS. */
public final class Administrator {
    private static final String TOPIC = "orders";

    public static void main(String[] arguments) throws Exception {
        String servers = arguments[0];
        Map<String, Object> settings =
                Map.of("bootstrap.servers", servers, "request.timeout.ms", 3000, "default.api.timeout.ms", 5000);
        Admin admin = Admin.create(settings);
        ObjectMapper json = new ObjectMapper();
        Scanner input = new Scanner(System.in);
        while (input.hasNextLine()) {
            String[] words = input.nextLine().split(" ");
            Object answer = null;
            try {
                answer = switch (words[0]) {
                    case "brokers" -> admin.describeCluster().nodes().get().size();
                    case "create" -> create(admin, Integer.parseInt(words[1]), Short.parseShort(words[2]), words[3]);
                    case "in-sync" -> allPartitions(admin).allMatch(Administrator::isInSync);
                    case "elect" -> elect(admin);
                    case "describe" -> describe(admin, words[1]);
                    case "records" -> records(servers, words[1]);
                    default -> throw new IllegalArgumentException(words[0]);
                };
            } catch (Exception error) {
                error.printStackTrace();
            }
            System.out.println(json.writeValueAsString(answer));
        }
    }

    private static boolean create(Admin admin, int partitions, short replicas, String minIsr) throws Exception {
        if (admin.listTopics().names().get().contains(TOPIC)) {
            return true;
        }
        NewTopic topic = new NewTopic(TOPIC, partitions, replicas).configs(Map.of("min.insync.replicas", minIsr));
        admin.createTopics(List.of(topic)).all().get();
        return true;
    }

    private static List<TopicPartitionInfo> partitions(Admin admin) throws Exception {
        return admin.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC).partitions();
    }

    /** With those that hold the groups' offsets. */
    private static Stream<TopicPartitionInfo> allPartitions(Admin admin) throws Exception {
        var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        return admin.describeTopics(names).allTopicNames().get().values().stream().flatMap(each -> each.partitions().stream());
    }

    private static boolean isInSync(TopicPartitionInfo partition) {
        return partition.isr().size() == partition.replicas().size();
    }

    /** Gives each partition to its preferred leader, and returns whether that is done. */
    private static boolean elect(Admin admin) throws Exception {
        admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
        return allPartitions(admin).allMatch(each -> isInSync(each) && each.replicas().get(0).equals(each.leader()));
    }

    /** The active controller, the group's coordinator, and each partition's replicas with the preferred one first. */
    private static Map<String, Object> describe(Admin admin, String group) throws Exception {
        Map<String, List<String>> replicas = new TreeMap<>();
        for (TopicPartitionInfo partition : partitions(admin)) {
            List<String> names = partition.replicas().stream().map(node -> "n" + node.id()).toList();
            replicas.put(TOPIC + "/" + partition.partition(), names);
        }
        int controller = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
        int coordinator = admin.describeConsumerGroups(List.of(group)).all().get().get(group).coordinator().id();
        return Map.of("controller", "n" + controller, "coordinator", "n" + coordinator, "replicas", replicas);
    }

    /** The values that the topic holds of one run. */
    private static List<String> records(String servers, String run) throws TimeoutException {
        Map<String, Object> settings = Map.of("bootstrap.servers", servers, "fetch.max.wait.ms", 10);
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> all =
                    consumer.partitionsFor(TOPIC).stream().map(each -> new TopicPartition(TOPIC, each.partition())).toList();
            consumer.assign(all);
            consumer.seekToBeginning(all);
            Map<TopicPartition, Long> ends = consumer.endOffsets(all);
            long deadline = System.currentTimeMillis() + 60_000;
            while (all.stream().anyMatch(each -> consumer.position(each) < ends.get(each))) {
                if (System.currentTimeMillis() > deadline) {
                    throw new TimeoutException("The topic was not read to its end.");
                }
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            }
        }
        return values.stream().filter(value -> value.startsWith(run + ".")).toList();
    }
}
