// Command stockserver serves xDS resources with an unmodified go-control-plane.
//
// Each line of standard input is a resource as protobuf JSON with an "@type", or "delete TOPIC". Each line of standard
// output is a request that the server received, or "applied" after an input line.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strings"

	rocketmq "github.com/envoyproxy/go-control-plane/contrib/envoy/extensions/filters/network/rocketmq_proxy/v3"
	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"github.com/envoyproxy/go-control-plane/pkg/cache/v3"
	"github.com/envoyproxy/go-control-plane/pkg/resource/v3"
	"github.com/envoyproxy/go-control-plane/pkg/server/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
)

var routeType = resource.APITypePrefix + string(proto.MessageName(&rocketmq.RouteConfiguration{}))

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func printRequest[T proto.Message](_ context.Context, _ int64, request T) error {
	_, err := fmt.Println(string(must(protojson.Marshal(request))))
	return err
}

func mutualTLS(certificate, key, clientCA string) grpc.ServerOption {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(must(os.ReadFile(clientCA)))
	return grpc.Creds(credentials.NewTLS(&tls.Config{
		Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(certificate, key))},
		ClientCAs:    pool,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	}))
}

func apply(caches map[string]cache.Cache, line string) error {
	if topic, found := strings.CutPrefix(line, "delete "); found {
		return caches[routeType].(*cache.LinearCache).DeleteResource(topic)
	}
	var wrapped anypb.Any
	check(protojson.Unmarshal([]byte(line), &wrapped))
	message := must(wrapped.UnmarshalNew())
	return caches[wrapped.TypeUrl].(*cache.LinearCache).UpdateResource(cache.GetResourceName(message), message)
}

func main() {
	listen := flag.String("listen", "127.0.0.1:18000", "address of the gRPC server")
	noDelta := flag.Bool("no-delta", false, "serve only state of the world")
	certificate := flag.String("cert", "", "server certificate; enables mTLS")
	key := flag.String("key", "", "key of the certificate")
	clientCA := flag.String("client-ca", "", "CA certificate used to verify clients")
	flag.Parse()

	// Snapshot caches reject custom types, so each type has a linear cache.
	mux := &cache.MuxCache{
		Classify:      (*cache.Request).GetTypeUrl,
		ClassifyDelta: (*cache.DeltaRequest).GetTypeUrl,
		Caches:        map[string]cache.Cache{},
	}
	for _, typeURL := range []string{routeType, resource.ClusterType, resource.EndpointType} {
		mux.Caches[typeURL] = cache.NewLinearCache(typeURL)
	}
	callbacks := server.CallbackFuncs{
		StreamRequestFunc:      printRequest[*discovery.DiscoveryRequest],
		StreamDeltaRequestFunc: printRequest[*discovery.DeltaDiscoveryRequest],
	}
	if *noDelta {
		callbacks.DeltaStreamOpenFunc = func(context.Context, int64, string) error {
			return status.Error(codes.Unimplemented, "delta is switched off")
		}
	}
	var options []grpc.ServerOption
	if *certificate != "" {
		options = append(options, mutualTLS(*certificate, *key, *clientCA))
	}
	grpcServer := grpc.NewServer(options...)
	discovery.RegisterAggregatedDiscoveryServiceServer(grpcServer, server.NewServer(context.Background(), mux, callbacks))
	listener := must(net.Listen("tcp", *listen))
	go func() { check(grpcServer.Serve(listener)) }()

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		check(apply(mux.Caches, lines.Text()))
		fmt.Println("applied")
	}
}
