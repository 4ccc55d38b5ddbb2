import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;

/** Spaces requests and picks their keys as the simulator's workload does. */
final class Workload {
    private static final int KEYS = 240;

    private final double[] weights = new double[KEYS];
    private final double gap;
    private long due = System.nanoTime();

    /** With a skew of 0 all keys are equally likely, and with 1 they follow Zipf's law. */
    Workload(int rate, double skew) {
        gap = 1e9 / rate;
        double sum = 0;
        for (int rank = 0; rank < KEYS; rank++) {
            sum += Math.pow(rank + 1, -skew);
            weights[rank] = sum;
        }
    }

    /** Waits until the next request is due, and returns the number of its key, from 1 on. */
    int next() {
        due += (long) ((0.5 + Math.random()) * gap);
        LockSupport.parkNanos(due - System.nanoTime());
        return Math.abs(Arrays.binarySearch(weights, Math.random() * weights[KEYS - 1]));
    }
}
