package weir.jars;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Guesses which namespaces of a state the next keys will use: those that several keys of a sample have used. That finds the current
 * windows, and leaves out sessions and states that are rarely used. A wrong guess costs only time.
 */
final class Forecast<N> {
    /** The number of records in a sample. */
    static final int SAMPLE = 8;
    /** Bounds the namespaces of a sample, and so the entries that are fetched for a key. */
    private static final int MAX_NAMESPACES = 64;

    private final Map<N, Object> firstKeys = new HashMap<>();
    private List<N> shared = new ArrayList<>();

    void note(Object key, N namespace) {
        Object first = firstKeys.get(namespace);
        if (first == null && firstKeys.size() < MAX_NAMESPACES) {
            firstKeys.put(namespace, key);
        } else if (first != null && first != this && !first.equals(key)) {
            firstKeys.put(namespace, this); // marks it as listed
            shared.add(namespace);
        }
    }

    /** Returns the guess, and begins the next sample. */
    List<N> next() {
        List<N> guess = shared;
        shared = new ArrayList<>();
        firstKeys.clear();
        return guess;
    }
}
