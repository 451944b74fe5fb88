// Makes mimalloc the allocator of the whole process, including its libraries.
//
// Linking it is not enough: some builds of mimalloc, such as conda-forge's, export only its own function names. All of
// these functions must be replaced together, because RocksDB passes memory from `new` to malloc_usable_size().
#include <malloc.h>
#include <mimalloc-new-delete.h>
#include <mimalloc.h>
#include <sys/prctl.h>

#include <cstdlib>

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's parameter names are reserved.
extern "C" {
void* malloc(size_t size) noexcept { return mi_malloc(size); }
void* calloc(size_t count, size_t size) noexcept { return mi_calloc(count, size); }
void* realloc(void* block, size_t size) noexcept { return mi_realloc(block, size); }
void free(void* block) noexcept { mi_free(block); }
void* aligned_alloc(size_t alignment, size_t size) noexcept { return mi_aligned_alloc(alignment, size); }
void* memalign(size_t alignment, size_t size) noexcept { return mi_memalign(alignment, size); }
int posix_memalign(void** block, size_t alignment, size_t size) noexcept {
  return mi_posix_memalign(block, alignment, size);
}
void* valloc(size_t size) noexcept { return mi_valloc(size); }
void* pvalloc(size_t size) noexcept { return mi_pvalloc(size); }
size_t malloc_usable_size(void* block) noexcept { return mi_malloc_usable_size(block); }
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

#if MI_MALLOC_VERSION >= 30000
namespace {

bool had_huge_pages = false;

// mimalloc asks for transparent huge pages, which add 5 to 10 MiB even to a sidecar. This runs before glibc has
// initialized itself, so it must not start mimalloc: with glibc 2.28, reading the clock here crashes.
void use_small_pages() {
  had_huge_pages = prctl(PR_GET_THP_DISABLE, 0, 0, 0, 0) == 0;
  mi_option_disable(mi_option_allow_thp);
}

// mimalloc then disables them for the whole process, and the replicas of `gantry up` would inherit that.
[[gnu::constructor]] void restore_huge_pages() {
  if (had_huge_pages) prctl(PR_SET_THP_DISABLE, 0, 0, 0, 0);
}

// The libraries allocate before main() and before this file's constructors.
[[gnu::used, gnu::section(".preinit_array")]] void (*const kBeforeLibraries)() = use_small_pages;

}  // namespace
#endif
