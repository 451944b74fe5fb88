import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;

/** Writes a trust store with the JDK's CA certificates and those of a PEM file. Arguments: PEM_FILE STORE. */
public final class TrustStore {
    private TrustStore() {
    }

    public static void main(String[] arguments) throws Exception {
        char[] password = "changeit".toCharArray(); // The JDK's default. The store holds no secret.
        Path original = Path.of(System.getProperty("java.home"), "lib", "security", "cacerts");
        KeyStore store = KeyStore.getInstance(original.toFile(), password);
        try (InputStream bundle = Files.newInputStream(Path.of(arguments[0]))) {
            for (Certificate certificate : CertificateFactory.getInstance("X.509").generateCertificates(bundle)) {
                store.setCertificateEntry("system-" + store.size(), certificate);
            }
        }
        try (OutputStream output = Files.newOutputStream(Path.of(arguments[1]))) {
            store.store(output, password);
        }
    }
}
