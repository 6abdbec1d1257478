package weir.jars;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.junit.jupiter.api.Test;

class PageTreeTest implements PageTree.Store {
    private final Map<ByteBuffer, byte[]> pages = new HashMap<>();
    private int reads;
    private int writes;

    @Override
    public byte[] get(byte[] id) {
        reads++;
        return pages.get(ByteBuffer.wrap(id));
    }

    @Override
    public void put(byte[] id, DataOutputSerializer page) {
        writes++;
        pages.compute(ByteBuffer.wrap(id), (k, old) -> page == null ? null : page.getCopyOfBuffer());
    }

    private PageTree reopen(PageTree tree) throws IOException {
        DataOutputSerializer root = Wire.buffer();
        tree.writeTo(root);
        return new PageTree(this, root.getCopyOfBuffer());
    }

    private static byte[] key(int n, int padding) {
        return ByteBuffer.allocate(Integer.BYTES + padding).putInt(n).array();
    }

    /** Long keys make the trees deep. Each tree begins as one oversized root, and then grows and shrinks in turns. */
    @Test
    void behavesLikeASortedMapAndLeavesNoPages() throws IOException {
        for (int padding : List.of(0, 300, 2000, 9000)) {
            Random random = new Random(padding);
            TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
            random.ints(100, 0, 150).forEach(n -> model.put(key(n, padding), key(n, 200)));
            PageTree tree = new PageTree(this, model);
            for (int step = 0; step < 7000; step++) {
                byte[] key = key(random.nextInt(300) - 150, padding);
                byte[] value = step % 3000 > 1000 || random.nextInt(5) == 0 ? null : key(step, random.nextInt(400));
                assertArrayEquals(model.get(key), tree.get(key));
                assertEquals(model.containsKey(key) || value != null, tree.put(key, value));
                model.compute(key, (k, old) -> value);
                assertEquals(model.size(), tree.size());
                assertArrayEquals(model.tailMap(key, false).values().stream().limit(5).toArray(),
                    tree.after(key, 5).stream().map(PageTree.Item::value).toArray());
                assertArrayEquals(model.isEmpty() ? null : model.lastEntry().getValue(), tree.size() == 0 ? null : tree.last().value());
                switch (random.nextInt(150)) {
                    case 0 -> tree = reopen(tree);
                    case 1 -> tree.dropCache();
                    case 2 -> tree.writeTo(Wire.buffer());
                    default -> {}
                }
            }
            reopen(tree).clear();
            assertEquals(0, pages.size());
        }
    }

    @Test
    void oneChangeCostsOnePath() throws IOException {
        PageTree tree = new PageTree(this);
        for (int n = 0; n < 30_000; n++) {
            tree.put(key(n, 0), key(n, 100));
        }
        tree = reopen(tree);
        assertTrue(pages.size() > 400);
        reads = 0;
        writes = 0;
        tree.put(key(12_345, 0), key(0, 100));
        reopen(tree);
        reopen(tree);
        assertEquals(List.of(2, 1), List.of(reads, writes));
    }
}
