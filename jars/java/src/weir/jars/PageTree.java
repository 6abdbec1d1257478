package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.util.function.ThrowingConsumer;

/**
 * A sorted map of byte strings that may exceed the heap: a B+ tree whose pages are entries of a StateTable, which has no order itself.
 * Pages are read when they are needed, and only changed ones are written. A page is deleted when it is empty, and never merged.
 *
 * <p>The root is no page. The tree's owner stores it with {@link #writeTo}, and must do so before the next snapshot after any change.
 * It is MARK, the number of entries, the height, and a node. A node is a count, and so many keys, each with its value or with the ID of
 * a page. Numbers and lengths are varints.
 */
final class PageTree implements Section.Serialized {
    /** The size in bytes above which a node is split. It bounds what one change costs at a checkpoint, and what one miss reads. */
    static final int PAGE_BYTES = 8 << 10;
    /** How many entries are handled at a time where a whole tree is visited. */
    static final int BATCH = 128;

    /** No list or map in the format of Flink's serializers begins with it, because their sizes are not negative. */
    private static final byte MARK = -1;
    private static final int ID_BYTES = 16;
    /** IDs count up from a random number, so that they differ from those of any other JVM. */
    private static final UUID FIRST_ID = UUID.randomUUID();
    private static final AtomicLong NEXT_ID = new AtomicLong(FIRST_ID.getLeastSignificantBits());

    /** Where the pages are. */
    interface Store {
        byte[] get(byte[] id);

        /** page is null to delete it. */
        void put(byte[] id, DataOutputSerializer page);
    }

    record Item(byte[] key, byte[] value) {}

    private static final class Node {
        /** Is 0 for a leaf. */
        final int height;
        /** Is null until the node is stored as a page. */
        byte[] id;
        /** Is null while the node is only in the store. Above the leaves they are lower bounds, of which the first is not used. */
        List<byte[]> keys;
        /** The values of a leaf, or else nodes. */
        List<Object> values;
        long bytes;
        boolean changed;
        /** Whether this node or one below has changed. */
        boolean touched;

        Node(int height, byte[] id) {
            this.height = height;
            this.id = id;
            if (id == null) {
                allocate(0);
            }
        }

        void allocate(int capacity) {
            keys = new ArrayList<>(capacity);
            values = new ArrayList<>(capacity);
            bytes = 0;
        }

        void add(int at, byte[] key, Object value) {
            keys.add(at, key);
            values.add(at, value);
            count(at, 1);
        }

        void remove(int at) {
            count(at, -1);
            keys.remove(at);
            values.remove(at);
        }

        void count(int at, int sign) {
            bytes += sign * (2L + keys.get(at).length + (height == 0 ? ((byte[]) values.get(at)).length : ID_BYTES));
            changed = true;
            touched = true;
        }

        /** Returns the index of the last key that is not greater. Only in a leaf can it be -1. */
        int floor(byte[] key) {
            int low = height == 0 ? 0 : 1, high = keys.size();
            while (low < high) {
                int middle = low + high >>> 1;
                if (Arrays.compareUnsigned(keys.get(middle), key) <= 0) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low - 1;
        }

        boolean has(int at, byte[] key) {
            return at >= 0 && Arrays.equals(keys.get(at), key);
        }

        Item item(int at) {
            return new Item(keys.get(at), (byte[]) values.get(at));
        }

        /** Each half of an inner node gets two children at least, so that huge keys do not make the tree grow without end. */
        boolean overflows() {
            return bytes > PAGE_BYTES && keys.size() >= (height == 0 ? 2 : 4);
        }
    }

    private final Store store;
    private Node root = new Node(0, null);
    private long size;
    private int shortages = Heap.shortages();

    PageTree(Store store) {
        this.store = store;
    }

    /** Opens what writeTo has written. */
    PageTree(Store store, byte[] stored) throws IOException {
        this(store);
        DataInputDeserializer in = new DataInputDeserializer(stored, 1, stored.length - 1);
        size = readNumber(in);
        root = new Node((int) readNumber(in), null);
        read(root, in);
    }

    /** All entries stay in the root until the first change, so the owner need not store this tree. */
    PageTree(Store store, SortedMap<byte[], byte[]> entries) {
        this(store);
        entries.forEach((key, value) -> root.add(root.keys.size(), key, value));
        size = entries.size();
    }

    /** Tells a root from a list or a map in the format of its serializer. */
    static boolean isRoot(byte[] stored) {
        return stored[0] == MARK;
    }

    long size() {
        return size;
    }

    /** Returns null if there is no such entry. */
    byte[] get(byte[] key) {
        Node node = enter();
        while (node.height > 0) {
            node = child(node, node.floor(key));
        }
        int at = node.floor(key);
        return node.has(at, key) ? (byte[]) node.values.get(at) : null;
    }

    /** Returns null if the tree is empty. */
    Item last() {
        Node node = enter();
        while (node.height > 0) {
            node = child(node, node.keys.size() - 1);
        }
        return size == 0 ? null : node.item(node.keys.size() - 1);
    }

    /** Returns up to so many entries with greater keys, in order. With null it returns the first ones. */
    List<Item> after(byte[] key, int most) {
        List<Item> items = new ArrayList<>((int) Math.min(most, size));
        collect(enter(), key, most, items);
        return items;
    }

    private void collect(Node node, byte[] after, int most, List<Item> to) {
        for (int at = after == null ? 0 : node.floor(after) + (node.height == 0 ? 1 : 0); at < node.keys.size() && to.size() < most; at++) {
            if (node.height == 0) {
                to.add(node.item(at));
            } else {
                collect(child(node, at), after, most, to);
            }
        }
    }

    <E extends Exception> void forEach(ThrowingConsumer<Item, E> visitor) throws E {
        for (List<Item> items = after(null, BATCH); !items.isEmpty(); items = after(items.get(items.size() - 1).key, BATCH)) {
            for (Item item : items) {
                visitor.accept(item);
            }
        }
    }

    /** Keeps both arrays. A value of null removes the entry. Reports whether the tree has changed. */
    boolean put(byte[] key, byte[] value) {
        if (!put(enter(), key, value)) {
            return false;
        }
        while (root.height > 0 && root.keys.size() == 1) {
            root = child(root, 0);
            delete(root);
        }
        while (root.overflows()) {
            Node below = root;
            root = new Node(below.height + 1, null);
            root.add(0, below.keys.get(0), below);
            split(root, 0);
        }
        return true;
    }

    private boolean put(Node node, byte[] key, byte[] value) {
        int at = node.floor(key);
        if (node.height == 0) {
            return putInLeaf(node, at, key, value);
        }
        Node child = child(node, at);
        if (!put(child, key, value)) {
            return false;
        }
        node.touched = true;
        if (child.keys.isEmpty()) {
            delete(child);
            node.remove(at);
        } else {
            split(node, at);
        }
        return true;
    }

    private boolean putInLeaf(Node leaf, int at, byte[] key, byte[] value) {
        byte[] before = leaf.has(at, key) ? (byte[]) leaf.values.get(at) : null;
        if (Arrays.equals(before, value)) {
            return false;
        } else if (before == null) {
            leaf.add(at + 1, key, value);
            size++;
        } else if (value == null) {
            leaf.remove(at);
            size--;
        } else {
            leaf.count(at, -1);
            leaf.values.set(at, value);
            leaf.count(at, 1);
        }
        return true;
    }

    /** Halves a child until no part overflows. */
    private static void split(Node parent, int at) {
        for (Node left = (Node) parent.values.get(at); left.overflows();) {
            Node right = new Node(left.height, null);
            int half = left.keys.size() / 2;
            for (int i = half; i < left.keys.size(); i++) {
                right.add(i - half, left.keys.get(i), left.values.get(i));
                left.count(i, -1);
            }
            left.keys = new ArrayList<>(left.keys.subList(0, half));
            left.values = new ArrayList<>(left.values.subList(0, half));
            parent.add(at + 1, right.keys.get(0), right);
            split(parent, at + 1);
        }
    }

    /** Deletes all pages, without reading the leaves. */
    void clear() {
        deleteAll(root);
        root = new Node(0, null);
        size = 0;
    }

    private void deleteAll(Node node) {
        for (int at = 0; node.height > 0 && at < node.keys.size(); at++) {
            deleteAll(node.height == 1 ? (Node) node.values.get(at) : child(node, at));
            node.values.set(at, null);
        }
        delete(node);
    }

    private void delete(Node node) {
        if (node.id != null) {
            store.put(node.id, null);
            node.id = null;
        }
    }

    /** Returns the root. One call of a function may visit more than the heap holds, so the tree cannot wait for its owner to make room. */
    private Node enter() {
        if (root.height > 0 && shortages != Heap.shortages()) {
            dropCache();
        }
        return root;
    }

    /** Writes the changed pages, and keeps only the root in the heap. */
    void dropCache() {
        try {
            writeBelow(root);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (root.height > 0) {
            root.values.replaceAll(child -> new Node(root.height - 1, ((Node) child).id));
        }
        shortages = Heap.shortages();
    }

    private Node child(Node parent, int at) {
        Node child = (Node) parent.values.get(at);
        if (child.keys == null) {
            try {
                read(child, new DataInputDeserializer(store.get(child.id)));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return child;
    }

    /** Writes the changed pages to the store, and the root to out. */
    @Override
    public void writeTo(DataOutputSerializer out) throws IOException {
        writeBelow(root);
        out.writeByte(MARK);
        writeNumber(out, size);
        writeNumber(out, root.height);
        write(root, out);
    }

    private void writeBelow(Node node) throws IOException {
        for (int at = 0; node.touched && node.height > 0 && at < node.keys.size(); at++) {
            Node child = (Node) node.values.get(at);
            writeBelow(child);
            if (child.changed) {
                DataOutputSerializer page = new DataOutputSerializer(PAGE_BYTES);
                write(child, page);
                child.id = child.id != null ? child.id
                    : ByteBuffer.allocate(ID_BYTES).putLong(FIRST_ID.getMostSignificantBits()).putLong(NEXT_ID.getAndIncrement()).array();
                store.put(child.id, page);
                child.changed = false;
            }
        }
        node.touched = false;
    }

    private static void write(Node node, DataOutputSerializer out) throws IOException {
        writeNumber(out, node.keys.size());
        for (int at = 0; at < node.keys.size(); at++) {
            writeBytes(out, node.keys.get(at));
            writeBytes(out, node.height == 0 ? (byte[]) node.values.get(at) : ((Node) node.values.get(at)).id);
        }
    }

    private static void read(Node node, DataInputDeserializer in) throws IOException {
        int count = (int) readNumber(in);
        node.allocate(count);
        for (int at = 0; at < count; at++) {
            node.add(at, readBytes(in), node.height == 0 ? readBytes(in) : new Node(node.height - 1, readBytes(in)));
        }
        node.changed = false;
        node.touched = false;
    }

    private static void writeBytes(DataOutputSerializer out, byte[] bytes) throws IOException {
        writeNumber(out, bytes.length);
        out.write(bytes);
    }

    private static byte[] readBytes(DataInputDeserializer in) throws IOException {
        int length = (int) readNumber(in);
        byte[] bytes = length == 0 ? Packed.NOTHING : new byte[length];
        in.readFully(bytes);
        return bytes;
    }

    private static void writeNumber(DataOutputSerializer out, long number) throws IOException {
        long rest = number;
        for (; rest >= 0x80; rest >>>= 7) {
            out.writeByte((int) rest | 0x80);
        }
        out.writeByte((int) rest);
    }

    private static long readNumber(DataInputDeserializer in) throws IOException {
        long number = 0;
        for (int shift = 0, next = -1; next < 0; shift += 7) {
            next = in.readByte();
            number |= (next & 0x7FL) << shift;
        }
        return number;
    }
}
