// Keeps the memory of Kafka's connections in glibc's allocator, whose heaps many threads share.
//
// Gantry's allocator gives each thread its own pages for each size of block. librdkafka has a thread for each broker
// of each client, so most of that memory would be unused. cmake/librdkafka.cmake redirects its allocations to here.
#pragma once

namespace gantry::kafka {

// Does the same for OpenSSL in the whole process. It has no effect once OpenSSL has been used.
void use_shared_heap_for_tls();

}  // namespace gantry::kafka
