import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs many consumer groups of each rebalance protocol against one broker. Arguments: ADDRESS COPIES WAVES.
 *
 * <p>Prints one event per line: microseconds, EXPERIMENT/PROTOCOL/NUMBER, member, event, detail. Each experiment has a
 * topic of its own name.
 */
public final class Groups {
    /** The application of an experiment. Times are in milliseconds. */
    record Application(String experiment, int processTime, int revokeTime, int maxPollRecords, String offsetReset) {}

    /** The groups that were stable when the broker was asked, at `System.nanoTime()`. */
    record Listing(long askedAt, Set<String> stable) {}

    static final Application DEPLOY = new Application("rolling-deploy", 50, 1000, 500, "latest");
    static final Application BUSY = new Application("busy-group", 200, 0, 50, "earliest");
    static final List<String> PROTOCOLS = List.of("eager", "cooperative", "kip-848");
    static final int PARTITIONS = 6;
    static final int KEYS = 240;
    static final int RECORD_INTERVAL = 50;
    static final int START_TIME = 2000;
    static final int BACKLOG = 12_000;
    /** As in the simulator's `health()`, a group has caught up if its lag is this few records, or this recent. */
    static final int IGNORED_LAG = 5;
    static final int CATCH_UP_AGE = 500;

    /** The timestamps of the records that `rolling-deploy` has produced, by partition and offset. */
    static final List<List<Long>> PRODUCED =
            IntStream.range(0, PARTITIONS).<List<Long>>mapToObj(partition -> new CopyOnWriteArrayList<>()).toList();
    static volatile Listing listing = new Listing(System.nanoTime(), Set.of());
    static String address;

    static final class Group {
        final Application application;
        final String protocol;
        final String id;
        final Map<String, Member> members = new ConcurrentHashMap<>();
        /** By partition: the offset after the last record that any member has received. */
        final AtomicLongArray delivered = new AtomicLongArray(PARTITIONS);

        Group(Application application, String protocol, int number) {
            this.application = application;
            this.protocol = protocol;
            this.id = application.experiment() + "/" + protocol + "/" + number;
        }

        void print(String member, String event, Object detail) {
            Events.print(id + " " + member + " " + event + " " + detail);
        }

        void start(String name) {
            Member member = new Member(this, name);
            members.put(name, member);
            member.start();
        }

        /** Waits until the coordinator calls the group stable, and each member has its share of the partitions. */
        void awaitBalance(BooleanSupplier also) {
            int share = PARTITIONS / members.size();
            BooleanSupplier isBalanced = () -> members.values().stream().allMatch(member -> member.owned == share);
            await(isBalanced);
            long since = System.nanoTime();
            await(() -> listing.askedAt() > since && listing.stable().contains(id) && isBalanced.getAsBoolean()
                    && also.getAsBoolean());
        }

        boolean hasCaughtUp() {
            long lag = 0;
            long oldest = Long.MAX_VALUE;
            for (int partition = 0; partition < PARTITIONS; partition++) {
                List<Long> timestamps = PRODUCED.get(partition);
                int next = (int) delivered.get(partition);
                if (next < timestamps.size()) {
                    lag += timestamps.size() - next;
                    oldest = Math.min(oldest, timestamps.get(next));
                }
            }
            return lag <= IGNORED_LAG || System.currentTimeMillis() - oldest <= CATCH_UP_AGE;
        }

        void rollingDeploy() {
            List<String> names = List.of("c1", "c2", "c3");
            names.forEach(this::start);
            awaitBalance(this::hasCaughtUp);
            sleep(3000 + random(5000)); // The deploy starts at any phase of the heartbeats and the commits.
            print("-", "step", "-");
            for (String name : names) {
                members.get(name).shutDown();
                sleep(START_TIME);
                start(name);
                awaitBalance(this::hasCaughtUp);
            }
            print("-", "done", "-");
            sleep(6000);
            print("-", "end", "-");
            members.values().forEach(member -> member.isStopping = true);
        }

        void addConsumer() {
            start("c1");
            sleep(random(1200));
            start("c2");
            awaitBalance(() -> true);
            sleep(10_000 + random(10_000)); // The consumer joins at any phase of the others' batches.
            print("-", "step", "-");
            start("c3");
            awaitBalance(() -> members.get("c3").hasRecords);
            print("-", "end", "-");
            members.values().forEach(member -> member.isStopping = true);
        }
    }

    static final class Member extends Thread implements ConsumerRebalanceListener {
        final Group group;
        volatile boolean isStopping;
        volatile boolean hasRecords;
        volatile int owned;

        Member(Group group, String name) {
            super(name);
            this.group = group;
            setDaemon(true);
        }

        Properties settings() {
            Properties settings = new Properties();
            settings.put("bootstrap.servers", address);
            settings.put("group.id", group.id);
            settings.put("enable.metrics.push", false);
            settings.put("max.poll.records", group.application.maxPollRecords());
            settings.put("auto.offset.reset", group.application.offsetReset());
            if (group.protocol.equals("kip-848")) {
                settings.put("group.protocol", "consumer");
            } else if (group.protocol.equals("cooperative")) {
                settings.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
            }
            return settings;
        }

        @Override
        public void run() {
            try (var consumer = new KafkaConsumer<>(settings(), new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(group.application.experiment()), this);
                group.print(getName(), "start", "-");
                while (!isStopping) {
                    var records = consumer.poll(Duration.ofMillis(100));
                    if (records.isEmpty()) {
                        continue;
                    }
                    long oldest = Long.MAX_VALUE;
                    for (var record : records) {
                        oldest = Math.min(oldest, record.timestamp());
                        long next = group.delivered.getAndAccumulate(record.partition(), record.offset() + 1, Math::max);
                        if (record.offset() < next) {
                            group.print(getName(), "duplicate", record.partition());
                        }
                    }
                    group.print(getName(), "batch", System.currentTimeMillis() - oldest);
                    hasRecords = true;
                    Groups.sleep(group.application.processTime() * records.count());
                }
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            group.print(getName(), "revoking", numbers(partitions));
            Groups.sleep(group.application.revokeTime() * partitions.size() / Math.max(1, owned));
            owned -= partitions.size();
            group.print(getName(), "revoked", numbers(partitions));
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            owned += partitions.size();
            group.print(getName(), "assigned", numbers(partitions));
        }

        void shutDown() {
            isStopping = true;
            await(() -> !isAlive());
        }
    }

    static String numbers(Collection<TopicPartition> partitions) {
        String list = partitions.stream().map(part -> "" + part.partition()).collect(Collectors.joining(","));
        return list.isEmpty() ? "-" : list;
    }

    static int random(int limit) {
        return ThreadLocalRandom.current().nextInt(limit);
    }

    static void sleep(int milliseconds) {
        try {
            Thread.sleep(milliseconds);
        } catch (InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    static void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            sleep(25);
        }
    }

    static Thread inBackground(Runnable task) {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    static void produce(KafkaProducer<String, String> producer) {
        while (true) {
            var record = new ProducerRecord<>(DEPLOY.experiment(), "k" + random(KEYS), "v");
            producer.send(record, (stored, error) -> PRODUCED.get(stored.partition()).add(stored.timestamp()));
            sleep(RECORD_INTERVAL);
        }
    }

    public static void main(String[] arguments) throws Exception {
        address = arguments[0];
        int copies = Integer.parseInt(arguments[1]);
        int waves = Integer.parseInt(arguments[2]);
        Map<String, Object> settings = Map.of("bootstrap.servers", address);
        Admin admin = Admin.create(settings);
        for (Application application : List.of(DEPLOY, BUSY)) {
            admin.createTopics(List.of(new NewTopic(application.experiment(), PARTITIONS, (short) 1))).all().get();
        }
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        for (int number = 0; number < BACKLOG; number++) {
            producer.send(new ProducerRecord<>(BUSY.experiment(), "k" + number % KEYS, "v"));
        }
        producer.flush();
        inBackground(() -> produce(producer));

        List<Thread> scripts = new ArrayList<>();
        for (int copy = 0; copy < copies; copy++) {
            for (String protocol : PROTOCOLS) {
                int first = copy * waves;
                scripts.add(inBackground(new Group(BUSY, protocol, copy)::addConsumer));
                scripts.add(inBackground(() -> {
                    for (int wave = 0; wave < waves; wave++) {
                        new Group(DEPLOY, protocol, first + wave).rollingDeploy();
                    }
                }));
                sleep(300);
            }
        }
        while (scripts.stream().anyMatch(Thread::isAlive)) {
            long askedAt = System.nanoTime();
            Set<String> stable = admin.listGroups().all().get().stream()
                    .filter(group -> group.groupState().orElse(null) == GroupState.STABLE)
                    .map(group -> group.groupId())
                    .collect(Collectors.toSet());
            listing = new Listing(askedAt, stable);
            sleep(100);
        }
        System.out.flush();
        Runtime.getRuntime().halt(0); // The last members may still be in a batch.
    }
}
