#include "cli/user_file.h"

#include <spdlog/spdlog.h>

#include <filesystem>

#include "base/text_encoding.h"
#include "base/trim.h"
#include "cli/connection.h"
#include "net/text_file.h"
#include "net/watched_keys.h"
#include "wire/key_file.h"

namespace gantry::cli {
namespace {

constexpr std::size_t kUserFileBytesMax = 1 << 20;

Result<std::string> read_one_key(const std::string& file) {
  const auto text = net::read_text_file(file, kUserFileBytesMax).transform(decode_text);
  if (!text) return std::unexpected(text.error());
  const std::string_view key = trimmed(*text);
  if (key.empty()) return fail(Errc::invalid_argument, "{} is empty", file);
  return std::string(key);
}

Result<void> read_user_directory(const std::string& directory, std::vector<wire::Credentials>& users) {
  auto access_key = read_one_key(directory + "/accessKey");
  if (!access_key) return std::unexpected(access_key.error());
  auto secret_key = read_one_key(directory + "/secretKey");
  if (!secret_key) return std::unexpected(secret_key.error());
  wire::Credentials& user = users.emplace_back();
  user.access_key = std::move(*access_key);
  user.secret_key = std::move(*secret_key);
  return {};
}

Result<void> read_user_lines(const std::string& file, std::vector<wire::Credentials>& users) {
  const auto text = net::read_text_file(file, kUserFileBytesMax).transform(decode_text);
  if (!text) return std::unexpected(text.error());
  auto lines = wire::parse_key_file(*text, file + ":");
  if (!lines) return std::unexpected(lines.error());
  if (lines->empty()) return fail(Errc::invalid_argument, "{} has no ACCESS_KEY:SECRET_KEY line", file);
  for (wire::KeyLine& line : *lines) users.push_back(std::move(line.keys));
  return {};
}

}  // namespace

settings::Setting user_file_setting(std::vector<std::string>& paths) {
  return {
      "--user-file",
      "like --user, but from a file with one key per line, or from a directory with the files accessKey and secretKey",
      settings::List{settings::store_list(paths), "PATH"}};
}

Result<std::vector<wire::Credentials>> read_users(const std::vector<std::string>& arguments,
                                                  const std::vector<std::string>& paths) {
  std::vector<wire::Credentials> users;
  for (const std::string& text : arguments) {
    auto user = parse_keys("--user", text);
    if (!user) return std::unexpected(user.error());
    users.push_back(std::move(*user));
  }
  if (!users.empty()) spdlog::warn("other users of this machine can read the secret key in --user; use --user-file");
  for (const std::string& path : paths) {
    std::error_code error;
    const auto read =
        std::filesystem::is_directory(path, error) ? read_user_directory(path, users) : read_user_lines(path, users);
    if (!read) return std::unexpected(in_context("--user-file", read.error()));
  }
  return users;
}

ChangedUsers watch_user_files(std::vector<wire::Credentials> fixed, const std::vector<std::string>& paths) {
  return [fixed = std::move(fixed), paths, files = net::WatchedKeys("--user-file", paths)]() mutable {
    std::optional<std::vector<wire::Credentials>> users;
    files.reload([&]() -> Result<void> {
      const auto read = read_users({}, paths);
      if (!read) return std::unexpected(read.error());
      users = fixed;
      users->insert(users->end(), read->begin(), read->end());
      return {};
    });
    return users;
  };
}

}  // namespace gantry::cli
