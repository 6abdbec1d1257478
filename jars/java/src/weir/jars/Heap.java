package weir.jars;

import java.lang.ref.WeakReference;

/** Tells the caches of keyed state when the JVM's heap is filling up. The size of a user's objects cannot be known in another way. */
final class Heap {
    /** The share of the heap in use after a collection from which caches are dropped. */
    private static final double LIMIT = 0.4;
    /** By how much that share must grow before they are dropped again. Until a full collection it includes the dropped objects. */
    private static final double GROWTH = 0.03;

    /** The next collection clears it. */
    private static volatile WeakReference<Object> sentinel = new WeakReference<>(new Object());
    private static volatile int shortages;
    private static double floor;

    private Heap() {}

    /** Returns a number that changes whenever caches should be dropped. It is cheap enough for each record. */
    static int shortages() {
        if (sentinel.refersTo(null)) {
            measure();
        }
        return shortages;
    }

    private static synchronized void measure() {
        sentinel = new WeakReference<>(new Object());
        Runtime jvm = Runtime.getRuntime();
        double used = (double) (jvm.totalMemory() - jvm.freeMemory()) / jvm.maxMemory();
        if (used > LIMIT && used > floor + GROWTH) {
            floor = used;
            shortages++;
        }
        floor = Math.min(floor, used);
    }
}
