#include "net/output_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <random>
#include <system_error>

namespace gantry::net {
namespace {

using FileStatus = struct stat;

// Functions that return it give 0 or an errno.
using SystemError = int;

// It follows symbolic links.
std::optional<FileStatus> status_of_path(const std::string& path) {
  FileStatus status{};
  return ::stat(path.c_str(), &status) == 0 ? std::optional(status) : std::nullopt;
}

std::optional<FileStatus> status_of_descriptor(int descriptor) {
  FileStatus status{};
  return ::fstat(descriptor, &status) == 0 ? std::optional(status) : std::nullopt;
}

bool is_same_inode(const FileStatus& file, const std::optional<FileStatus>& other) {
  return other && other->st_dev == file.st_dev && other->st_ino == file.st_ino;
}

// The descriptor of standard output or standard error, if that leads to this file.
std::optional<int> standard_stream_to(const FileStatus& file) {
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) {
    if (is_same_inode(file, status_of_descriptor(stream))) return stream;
  }
  return std::nullopt;
}

// The name at the end of a chain of symbolic links. Unlike canonical(), this also follows a link to a missing file.
std::filesystem::path final_link_target(std::filesystem::path path) {
  constexpr int kLinksMax = 40;  // as in Linux
  for (int links = 0; links < kLinksMax; ++links) {
    std::error_code is_no_link;
    const std::filesystem::path target = std::filesystem::read_symlink(path, is_no_link);
    if (is_no_link) break;
    path = path.parent_path() / target;
  }
  return path;
}

SystemError check_write_access(const std::string& path) {
  if (const auto file = status_of_path(path)) {
    if (S_ISDIR(file->st_mode)) return EISDIR;
    return standard_stream_to(*file) || ::access(path.c_str(), W_OK) == 0 ? 0 : errno;
  }
  if (errno != ENOENT) return errno;
  const std::filesystem::path directory = final_link_target(path).parent_path() / ".";
  return ::access(directory.c_str(), W_OK) == 0 ? 0 : errno;
}

SystemError write_whole_text(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written < 0 && errno != EINTR) return errno;
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

// Opens the file, passes its descriptor to `use`, and closes it.
template <class Use>
SystemError with_file_for_writing(const std::filesystem::path& path, int flags, Use use) {
  constexpr mode_t kNewFileMode = 0666;  // less the umask
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CLOEXEC | flags, kNewFileMode);
  if (descriptor < 0) return errno;
  const SystemError error = use(descriptor);
  return ::close(descriptor) != 0 && error == 0 ? errno : error;
}

// Writes a new file beside `target`, and renames it. `old` describes the file that this replaces.
SystemError replace_by_rename(const std::filesystem::path& target, std::string_view text,
                              const std::optional<FileStatus>& old) {
  const std::filesystem::path partial = target.parent_path() / fmt::format(".gantry-{:08x}", std::random_device()());
  SystemError error = with_file_for_writing(partial, O_CREAT | O_EXCL, [&](int file) {
    if (old && (::fchown(file, old->st_uid, old->st_gid) != 0 || ::fchmod(file, old->st_mode & ALLPERMS) != 0))
      return errno;
    return write_whole_text(file, text);
  });
  if (error == 0 && ::rename(partial.c_str(), target.c_str()) != 0) error = errno;
  if (error != 0 && error != EEXIST) ::unlink(partial.c_str());
  return error;
}

// The space is reserved first, so that a full disk leaves the old text whole.
SystemError overwrite_in_place(const std::string& path, std::string_view text, const FileStatus& old) {
  return with_file_for_writing(path, 0, [&](int file) {
    const auto size = static_cast<off_t>(text.size());
    SystemError error = size > 0 ? ::posix_fallocate(file, 0, size) : 0;
    if (error == 0) error = write_whole_text(file, text);
    return ::ftruncate(file, error == 0 ? size : old.st_size) != 0 && error == 0 ? errno : error;
  });
}

SystemError store_output(const std::string& path, std::string_view text) {
  const std::filesystem::path target = final_link_target(path);
  const std::optional<FileStatus> old = status_of_path(path);
  if (!old) return replace_by_rename(target, text, old);
  if (const auto stream = standard_stream_to(*old))
    return std::fflush(stdout) == 0 ? write_whole_text(*stream, text) : errno;
  if (!S_ISREG(old->st_mode))
    return with_file_for_writing(path, 0, [&](int file) { return write_whole_text(file, text); });
  // A rename would cut off a file's other hard links. It is not allowed for a file that is a mount point, belongs to
  // another user, or lies in a read-only directory.
  if (old->st_nlink == 1) {
    const SystemError error = replace_by_rename(target, text, old);
    if (error != EBUSY && error != EPERM && error != EACCES && error != EROFS) return error;
  }
  return overwrite_in_place(path, text, *old);
}

Result<void> output_result(const std::string& path, SystemError error) {
  if (error == 0) return {};
  return fail(Errc::unavailable, "cannot write {}: {}", path, std::generic_category().message(error));
}

}  // namespace

Result<void> check_output_file(const std::string& path, std::span<const std::string> inputs) {
  // A terminal can be both the input and the output.
  if (const auto file = status_of_path(path); file && S_ISREG(file->st_mode)) {
    for (const std::string& input : inputs) {
      if (!is_same_inode(*file, input == "-" ? status_of_descriptor(STDIN_FILENO) : status_of_path(input))) continue;
      return fail(Errc::invalid_argument, "writing {} would overwrite {}; choose another file", path,
                  input == "-" ? "standard input" : "the input " + input);
    }
  }
  return output_result(path, check_write_access(path));
}

Result<void> write_output_file(const std::string& path, std::string_view text, std::span<const std::string> inputs) {
  if (auto allowed = check_output_file(path, inputs); !allowed) return allowed;
  return output_result(path, store_output(path, text));
}

}  // namespace gantry::net
