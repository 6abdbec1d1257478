package weir.jars;

import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;

/** The cached entries of a keyed state, by key and namespace. Unlike a HashMap, it needs one object for an entry and none for a lookup. */
final class CellMap {
    private static final int INITIAL_BUCKETS = 64, MAX_BUCKETS = 1 << 30;

    static final class Cell {
        final Object key;
        final Object namespace;
        /** Is null if there is no entry, or if it has to be deleted from the table. */
        Object value;
        boolean stored;
        /** Its index in the list of changed cells; -1 if it has not changed. */
        int change = -1;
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
