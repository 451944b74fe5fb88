package gantry.wordcount;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;

/** Serves Micrometer's metrics on loopback at METRICS_PORT, as Spring Boot's actuator does. */
final class MetricsEndpoint {
  private MetricsEndpoint() {}

  static HttpServer serve(PrometheusMeterRegistry metrics, Map<String, String> environment) throws IOException {
    int port = Integer.parseInt(environment.getOrDefault("METRICS_PORT", "0"));
    HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    server.createContext("/", exchange -> {
      byte[] body = metrics.scrape().getBytes();
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
    server.start();
    return server;
  }
}
