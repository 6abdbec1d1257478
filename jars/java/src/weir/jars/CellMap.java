package weir.jars;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The cached entries of a keyed state, by key and namespace. Unlike a HashMap, it needs one object for an entry and none for a lookup. */
final class CellMap {
    private static final int INITIAL_BUCKETS = 64, MAX_BUCKETS = 1 << 30;
    /** From so many cells, they and their objects exceed the processor's second-level cache. */
    private static final int LARGE = 8192;
    /** How many cells of a list are preloaded at once. */
    static final int PRELOADED = 64;

    static final class Cell {
        final Object key;
        final Object namespace;
        /** Is null if there is no entry, or if it has to be deleted from the table. */
        Object value;
        boolean stored;
        /** Its index in the list of changed cells; -1 if it has not changed. */
        private int change = -1;
        private final int hash;
        private Cell next;

        private Cell(Object key, Object namespace) {
            this.key = key;
            this.namespace = namespace;
            hash = hash(key, namespace);
        }
    }

    private Cell[] buckets = new Cell[INITIAL_BUCKETS];
    private int size;
    /** Has a gap, which is null, for each cell that was removed. Storing null costs the garbage collector nothing. */
    private List<Cell> changed = new ArrayList<>();
    private int gaps;
    /** Keeps the compiler from removing the loads of {@link #preload}. */
    private int loaded;

    private static int hash(Object key, Object namespace) {
        int hash = 0x9E3779B9 * (key.hashCode() + 31 * Objects.hashCode(namespace));
        return hash ^ hash >>> 16;
    }

    /** Returns null if there is none. */
    Cell get(Object key, Object namespace) {
        int hash = hash(key, namespace);
        Cell cell = buckets[hash & buckets.length - 1];
        while (cell != null && !(cell.hash == hash && Objects.equals(key, cell.key) && Objects.equals(namespace, cell.namespace))) {
            cell = cell.next;
        }
        return cell;
    }

    boolean isLarge() {
        return size >= LARGE;
    }

    /**
     * Brings the cells of keys, and the objects that they refer to, into the processor's cache. Each loop follows one reference for all
     * keys, so that the misses overlap. Returns for each key what is probably its cell, or null.
     */
    Cell[] preload(List<?> keys, Object namespace) {
        int[] hashes = new int[keys.size()];
        Cell[] found = new Cell[hashes.length];
        for (int i = 0; i < hashes.length; i++) {
            hashes[i] = hash(keys.get(i), namespace);
        }
        for (int i = 0; i < hashes.length; i++) {
            found[i] = buckets[hashes[i] & buckets.length - 1];
        }
        for (int depth = 0; depth < 2; depth++) {
            for (Cell cell : found) { // without a branch on what is loaded
                loaded += cell == null ? 0 : cell.hash;
            }
            for (int i = 0; i < hashes.length; i++) {
                if (found[i] != null && found[i].hash != hashes[i]) {
                    found[i] = found[i].next;
                }
            }
        }
        for (Cell cell : found) {
            if (cell != null) {
                preloadObjects(cell);
            }
        }
        return found;
    }

    private void preloadObjects(Cell cell) {
        preload(cell.key);
        preload(cell.namespace);
        preload(cell.value);
    }

    /** Java has no instruction for that, but a test of its type reads the object's header. */
    void preload(Object object) {
        loaded += object instanceof Cell ? 1 : 0;
    }

    /** Adds a cell to those that Weir does not have yet. */
    void markChanged(Cell cell) {
        if (cell.change < 0) {
            cell.change = changed.size();
            changed.add(cell);
        }
    }

    /** Returns the marked cells. They are no longer marked afterwards. */
    List<Cell> takeChanged() {
        List<Cell> taken = changed;
        changed = new ArrayList<>();
        gaps = 0;
        taken.removeIf(Objects::isNull);
        for (Cell cell : taken) {
            cell.change = -1;
        }
        return taken;
    }

    /** Returns a cell of a list that is read in order, and preloads the objects of those that follow. */
    Cell visit(List<Cell> cells, int index) {
        if (index % PRELOADED == 0) {
            for (int i = index; i < Math.min(index + PRELOADED, cells.size()); i++) {
                preloadObjects(cells.get(i));
            }
        }
        return cells.get(index);
    }

    /** There must be no such cell yet. */
    Cell add(Object key, Object namespace) {
        if (++size > buckets.length / 2 && buckets.length < MAX_BUCKETS) {
            grow();
        }
        return link(new Cell(key, namespace));
    }

    private void grow() {
        Cell[] old = buckets;
        buckets = new Cell[2 * old.length];
        for (Cell cell : old) {
            while (cell != null) {
                Cell next = cell.next;
                link(cell);
                cell = next;
            }
        }
    }

    private Cell link(Cell cell) {
        int bucket = cell.hash & buckets.length - 1;
        cell.next = buckets[bucket];
        buckets[bucket] = cell;
        return cell;
    }

    /** The cell must be in this map. */
    void remove(Cell cell) {
        if (cell.change >= 0) {
            changed.set(cell.change, null);
            if (++gaps > LARGE + changed.size() / 4 * 3) {
                takeChanged().forEach(this::markChanged);
            }
        }
        size--;
        int bucket = cell.hash & buckets.length - 1;
        Cell before = buckets[bucket];
        if (before == cell) {
            buckets[bucket] = cell.next;
            return;
        }
        while (before.next != cell) {
            before = before.next;
        }
        before.next = cell.next;
    }

    Stream<Cell> stream() {
        return Arrays.stream(buckets).mapMulti((first, to) -> {
            for (Cell cell = first; cell != null; cell = cell.next) {
                to.accept(cell);
            }
        });
    }
}
