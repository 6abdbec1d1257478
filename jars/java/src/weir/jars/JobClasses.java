package weir.jars;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.commons.io.FileUtils;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.CoreOptions;
import org.apache.flink.util.ChildFirstClassLoader;
import org.apache.flink.util.FlinkUserCodeClassLoader;

/** Loads the classes of a job by Flink's rules. */
final class JobClasses {
    /** The system property with the path of flink-hadoop-fs, if that has to find Hadoop among the job's jars. */
    private static final String HADOOP_MODULE = "weir.hadoopModule";

    private JobClasses() {}

    /** As on Flink, the jars in the folder lib of a jar count too. They are unpacked into dir. */
    static ClassLoader loader(List<String> jars, File dir) throws IOException {
        Path adapted = Files.createTempDirectory(dir.toPath(), "adapted");
        List<URL> urls = new ArrayList<>(List.of(adapted.toUri().toURL()));
        List<String> all = new ArrayList<>(jars);
        Set<String> seen = new HashSet<>(); // only the first class of a name is loaded
        for (int i = 0; i < all.size(); i++) {
            urls.add(new File(all.get(i)).toURI().toURL());
            try (ZipFile zip = new ZipFile(all.get(i))) {
                for (ZipEntry entry : Collections.list(zip.entries())) {
                    String name = entry.getName();
                    if (i < jars.size() && name.startsWith("lib/") && name.endsWith(".jar")) {
                        Path nested = Files.createTempFile(dir.toPath(), "nested", ".jar");
                        Files.copy(zip.getInputStream(entry), nested, StandardCopyOption.REPLACE_EXISTING);
                        all.add(nested.toString());
                    } else if (OldConnectors.concerns(name) && seen.add(name)) {
                        byte[] changed = OldConnectors.adapt(zip.getInputStream(entry).readAllBytes());
                        if (changed != null) {
                            FileUtils.writeByteArrayToFile(new File(adapted.toFile(), name), changed);
                        }
                    }
                }
            }
        }
        if (System.getProperty(HADOOP_MODULE) != null) {
            urls.add(new File(System.getProperty(HADOOP_MODULE)).toURI().toURL());
        }
        return new ChildFirstClassLoader(urls.toArray(URL[]::new), new ShadedGuava(),
            CoreOptions.getParentFirstLoaderPatterns(new Configuration()), FlinkUserCodeClassLoader.NOOP_EXCEPTION_HANDLER);
    }

    /**
     * Provides the SDK's Guava under the package names that other releases of Flink have, on which Kafka's connector for 1.17 depends.
     * All these names have the same length, so replacing one keeps a class file valid.
     */
    private static final class ShadedGuava extends ClassLoader {
        private static final String SHADED = "org.apache.flink.shaded.";

        static {
            registerAsParallelCapable();
        }

        ShadedGuava() {
            super(JobClasses.class.getClassLoader());
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            if (!name.startsWith(SHADED + "guava3")) {
                throw new ClassNotFoundException(name);
            }
            String wanted = name.substring(SHADED.length(), SHADED.length() + Release.GUAVA.length());
            try (InputStream in = getResourceAsStream(name.replace(wanted, Release.GUAVA).replace('.', '/') + ".class")) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                String renamed = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1).replace(Release.GUAVA, wanted);
                return defineClass(name, renamed.getBytes(StandardCharsets.ISO_8859_1), 0, renamed.length());
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
