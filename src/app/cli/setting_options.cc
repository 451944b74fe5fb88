#include "cli/setting_options.h"

#include "cli/values.h"

namespace gantry::cli {
namespace {

std::string size_text(std::uint64_t bytes) {
  if (bytes == 0 || bytes % 1024 != 0) return fmt::format("{}", bytes);
  return bytes % (std::uint64_t{1} << 20) == 0 ? fmt::format("{}mb", bytes >> 20) : fmt::format("{}kb", bytes >> 10);
}

struct OptionMaker {
  CLI::App& command;
  std::string flag, help;

  CLI::Option* operator()(const settings::Switch& value) const {
    const auto store = [value](bool is_on) {
      if (is_on) return value.set();
      if (value.clear) value.clear();
    };
    return add_switch(command, flag, store, help)->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  }
  CLI::Option* operator()(const settings::Text& value) const {
    CLI::Option* option = add<std::string>(value.set)->default_str(value.default_text);
    if (value.choices.empty()) return option;
    return option->check(CLI::IsMember(std::vector<std::string>(value.choices.begin(), value.choices.end())));
  }
  CLI::Option* operator()(const settings::File& value) const {
    return add<std::string>(value.set)->check(check_file_name);
  }
  CLI::Option* operator()(const settings::Integer& value) const {
    const bool is_any_positive = value.min == 1 && value.max == std::numeric_limits<std::int64_t>::max();
    return command.add_option_function<std::int64_t>(flag, value.set, help)
        ->check(CLI::Range(value.min, value.max, is_any_positive ? "POSITIVE" : ""))
        ->default_str(value.default_value ? std::to_string(*value.default_value) : "");
  }
  CLI::Option* operator()(const settings::Size& value) const {
    return command.add_option_function<std::uint64_t>(flag, value.set, help)
        ->transform(CLI::AsSizeValue(/*kb_is_1000=*/false).description(""))
        ->type_name("SIZE")
        ->default_str(size_text(value.default_bytes));
  }
  CLI::Option* operator()(const settings::Nested&) const { throw std::logic_error(flag + " cannot be a flag"); }
  CLI::Option* operator()(const settings::Duration& value) const {
    const auto set = [set = value.set](const std::string& text) -> Result<void> {
      const auto duration = parse_duration(text);
      if (!duration) return std::unexpected(duration.error());
      return set(std::chrono::floor<std::chrono::milliseconds>(*duration).count());
    };
    return add<std::string>(set)->type_name("DURATION")->default_str(value.default_text);
  }
  CLI::Option* operator()(const settings::List& value) const {
    CLI::Option* option = add<std::vector<std::string>>(value.set)->type_name(std::string(value.item_name));
    return value.splits_at_commas ? option->delimiter(',') : option;
  }

  template <class T>
  CLI::Option* add(std::function<Result<void>(const T&)> set) const {
    const auto store = [set = std::move(set), flag = flag](const T& value) {
      if (const auto stored = set(value); !stored) throw CLI::ValidationError(flag, stored.error().message);
    };
    return command.add_option_function<T>(flag, store, help);
  }
};

// Of a flag such as "-n,--namesrv".
std::string long_name(const settings::Setting& setting) {
  return std::string(setting.flag.substr(setting.flag.find("--")));
}

}  // namespace

CLI::Option* add_switch(CLI::App& command, const std::string& names, std::function<void(bool)> store,
                        const std::string& help) {
  const auto store_count = [store = std::move(store)](std::int64_t count) { store(count > 0); };
  return command.add_flag_function(names, store_count, help)->check(CLI::TypeValidator<bool>(""));
}

void add_settings(CLI::App& command, const settings::Table& table) {
  for (const settings::Setting& setting : table) {
    if (setting.flag.empty()) continue;
    std::string help(setting.help);
    if (!setting.key.empty()) help += fmt::format(" (file key {})", setting.key);
    CLI::Option* option = std::visit(OptionMaker{command, std::string(setting.flag), help}, setting.value);
    option->envname(std::string(setting.variable));
    if (!setting.group.empty()) option->group(std::string(setting.group));
  }
  for (const settings::Setting& setting : table) {
    if (setting.flag.empty()) continue;
    CLI::Option* option = command.get_option(long_name(setting));
    if (!setting.needs.empty()) option->needs(std::string(setting.needs));
    if (!setting.excludes.empty()) option->excludes(std::string(setting.excludes));
  }
}

void apply_flags_again(CLI::App& command, const settings::Table& table) {
  for (const settings::Setting& setting : table) {
    if (setting.flag.empty()) continue;
    if (CLI::Option* option = command.get_option(long_name(setting)); option->count() > 0) option->run_callback();
  }
}

}  // namespace gantry::cli
