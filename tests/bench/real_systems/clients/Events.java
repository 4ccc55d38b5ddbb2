import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** What a client program shares with the benchmark: its raw log, and the sign to end. */
final class Events {
    static void print(String event) {
        System.out.println(ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()) + " " + event);
    }

    /** Returns a thread that is alive until the benchmark closes this program's input. */
    static Thread watchInput() {
        Thread thread = new Thread(() -> {
            try {
                System.in.readAllBytes();
            } catch (IOException error) {
                error.printStackTrace();
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }
}
