#include "kafka/client/shared_heap.h"

#include <dlfcn.h>
#include <gnu/lib-names.h>
#include <malloc.h>
#include <openssl/crypto.h>

#include <cstdlib>
#include <cstring>

// Tests and builds with a sanitizer have no mimalloc, and keep the allocator that they have.
extern "C" int mi_version() __attribute__((weak));

namespace gantry::kafka {
namespace {

struct HeapFunctions {
  decltype(&std::malloc) allocate = std::malloc;
  decltype(&std::calloc) allocate_zeroed = std::calloc;
  decltype(&std::realloc) resize = std::realloc;
  decltype(&std::free) release = std::free;
};

// mimalloc replaces all names of these functions, so only a lookup in glibc itself finds them.
HeapFunctions find_shared_heap() {
  constexpr int kArenasMax = 2;  // The default is eight for each core of the node.
  HeapFunctions heap;
  void* glibc = mi_version != nullptr ? dlopen(LIBC_SO, RTLD_NOW | RTLD_NOLOAD) : nullptr;
  if (glibc == nullptr) return heap;
  heap.allocate = reinterpret_cast<decltype(heap.allocate)>(dlsym(glibc, "malloc"));
  heap.allocate_zeroed = reinterpret_cast<decltype(heap.allocate_zeroed)>(dlsym(glibc, "calloc"));
  heap.resize = reinterpret_cast<decltype(heap.resize)>(dlsym(glibc, "realloc"));
  heap.release = reinterpret_cast<decltype(heap.release)>(dlsym(glibc, "free"));
  mallopt(M_ARENA_MAX, kArenasMax);  // It also initializes the allocator, which two threads must not do at once.
  return heap;
}

const HeapFunctions& shared_heap() {
  static const HeapFunctions heap = find_shared_heap();
  return heap;
}

}  // namespace

void use_shared_heap_for_tls() {
  CRYPTO_set_mem_functions(
      [](std::size_t size, const char*, int) { return shared_heap().allocate(size); },
      [](void* block, std::size_t size, const char*, int) { return shared_heap().resize(block, size); },
      [](void* block, const char*, int) { shared_heap().release(block); });
}

extern "C" {

void* gantry_shared_malloc(std::size_t size) { return shared_heap().allocate(size); }
void* gantry_shared_calloc(std::size_t count, std::size_t size) { return shared_heap().allocate_zeroed(count, size); }
void* gantry_shared_realloc(void* block, std::size_t size) { return shared_heap().resize(block, size); }
void gantry_shared_free(void* block) { shared_heap().release(block); }

char* gantry_shared_strndup(const char* text, std::size_t size_max) {
  const std::size_t size = strnlen(text, size_max);
  auto* copy = static_cast<char*>(shared_heap().allocate(size + 1));
  if (copy == nullptr) return nullptr;
  std::memcpy(copy, text, size);
  copy[size] = '\0';
  return copy;
}

char* gantry_shared_strdup(const char* text) { return gantry_shared_strndup(text, std::strlen(text)); }
}

}  // namespace gantry::kafka
