#include "net/resolver.h"

#include <netdb.h>
#include <pthread.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <csignal>
#include <cstring>
#include <list>
#include <map>
#include <mutex>
#include <thread>

#include "net/endpoint.h"
#include "net/log_limit.h"
#include "net/refusal.h"

namespace gantry::net {

namespace asio = boost::asio;

namespace {

Result<Addresses> call_getaddrinfo(const std::string& host) {
  constexpr std::size_t kResultsMax = 4'096;  // What one DNS response can hold. A headless Service lists every pod.
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  errno = 0;
  const int status = getaddrinfo(host.c_str(), nullptr, &hints, &first);
  const int cause = errno;
  if (status != 0) {
    // Without a free descriptor, glibc can report that the name is unknown.
    const bool is_shortage = cause == EMFILE || cause == ENFILE || cause == ENOMEM;
    const std::string reason =
        is_shortage || status == EAI_SYSTEM ? std::system_category().message(cause) : gai_strerror(status);
    if (is_shortage || status == EAI_MEMORY)
      return fail(Errc::resource_exhausted, "{} {}: {}", kCannotResolve, host, reason);
    const bool is_temporary = status == EAI_AGAIN || status == EAI_FAIL || status == EAI_SYSTEM;
    return fail(is_temporary ? Errc::timeout : Errc::unavailable, "{} {}: {} (DNS)", kCannotResolve, host, reason);
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(first, freeaddrinfo);
  Addresses addresses;
  for (const addrinfo* entry = first; entry != nullptr && addresses.size() < kResultsMax; entry = entry->ai_next) {
    asio::ip::tcp::endpoint endpoint;
    if (entry->ai_addrlen > endpoint.capacity()) continue;
    std::memcpy(endpoint.data(), entry->ai_addr, entry->ai_addrlen);
    addresses.push_back(unmapped(endpoint).address());
  }
  if (addresses.empty()) return fail(Errc::unavailable, "{} {}: it has no IP address", kCannotResolve, host);
  return addresses;
}

// Lets resolver threads post to an execution context that may be destroyed before their lookups end.
class Mailbox {
 public:
  template <class Function>
  void post(const asio::any_io_executor& executor, Function&& function) {
    const std::lock_guard lock(mutex_);
    if (is_open_) asio::post(executor, std::forward<Function>(function));
  }
  void close() {
    const std::lock_guard lock(mutex_);
    is_open_ = false;
  }

 private:
  std::mutex mutex_;
  bool is_open_ = true;
};

class MailboxService : public asio::execution_context::service {
 public:
  static inline asio::execution_context::id id;
  explicit MailboxService(asio::execution_context& context) : service(context) {}
  const std::shared_ptr<Mailbox> mailbox = std::make_shared<Mailbox>();

 private:
  void shutdown() override { mailbox->close(); }
};

}  // namespace

class Resolver : public std::enable_shared_from_this<Resolver> {
 public:
  using Resolve = std::function<Result<Addresses>(const std::string&)>;

  Resolver(const ResolverLimits& limits, Resolve resolve)
      : limits_(limits),
        resolve_(std::move(resolve)),
        fast_{.threads_max = limits.fast_threads_max},
        new_{.threads_max = limits.new_threads_max},
        slow_{.threads_max = limits.slow_threads_max} {}

  void add(const std::shared_ptr<Lookup>& lookup) {
    const asio::any_io_executor executor = lookup->timer_.get_executor();
    auto mailbox = asio::use_service<MailboxService>(asio::query(executor, asio::execution::context)).mailbox;
    const std::lock_guard lock(mutex_);
    const auto [query, is_first] = queries_.try_emplace(lookup->host_);
    query->second.waiters.emplace(lookup.get(), Waiter{lookup, executor, std::move(mailbox)});
    const auto previous = history_.find(lookup->host_);
    if (previous != history_.end() && !previous->second.addresses.empty()) {
      query->second.is_refresh = true;
      lookup->last_known_ = previous->second.addresses;
      lookup->timer_.expires_at(std::min(lookup->timer_.expiry(), query->second.added + limits_.last_known_after));
    }
    if (!is_first) return;
    Pool& pool = previous == history_.end() ? new_ : previous->second.was_slow ? slow_ : fast_;
    query->second.queued_in = &pool;
    query->second.position = pool.queue.insert(pool.queue.end(), lookup->host_);
    if (pool.threads < pool.threads_max) start_thread(pool, lookup->host_);
  }

  void remove(const Lookup& lookup) {
    const std::lock_guard lock(mutex_);
    const auto query = queries_.find(lookup.host_);
    if (query == queries_.end()) return;
    query->second.waiters.erase(&lookup);
    if (query->second.waiters.empty() && query->second.queued_in != nullptr && !query->second.is_refresh) erase(query);
  }

 private:
  using Clock = std::chrono::steady_clock;

  struct Pool {
    std::size_t threads_max = 0;
    std::size_t threads = 0;
    std::list<std::string> queue{};
  };
  struct Waiter {
    std::weak_ptr<Lookup> lookup;
    asio::any_io_executor executor;
    std::shared_ptr<Mailbox> mailbox;
  };
  struct Query {
    std::map<const Lookup*, Waiter> waiters;
    Pool* queued_in = nullptr;  // null once a thread has taken it
    std::list<std::string>::iterator position;
    Clock::time_point added = Clock::now();
    bool is_refresh = false;  // of last known addresses; it runs even if nobody waits for it any more
  };
  struct Outcome {
    Clock::time_point ended;
    bool was_slow = false;
    Addresses addresses;  // the last known ones
  };
  using Queries = std::map<std::string, Query>;

  void start_thread(Pool& pool, const std::string& host) {
    // The thread inherits this mask, so that signal handlers do not interrupt getaddrinfo.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    try {
      std::thread([self = shared_from_this(), &pool] { self->work(pool); }).detach();
      ++pool.threads;
    } catch (const std::system_error& error) {
      if (pool.threads == 0)
        complete(host, fail(Errc::resource_exhausted, "{} {}: no thread: {}", kCannotResolve, host, error.what()));
    }
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }

  void work(Pool& pool) {
    pthread_setname_np(pthread_self(), "resolver");
    std::unique_lock lock(mutex_);
    while (!pool.queue.empty()) {
      const std::string host = std::move(pool.queue.front());
      pool.queue.pop_front();
      queries_.at(host).queued_in = nullptr;
      lock.unlock();
      const auto started = Clock::now();
      const Result<Addresses> result = resolve_(host);
      const auto ended = Clock::now();
      lock.lock();
      remember(host, result, started, ended);
      complete(host, result);
    }
    --pool.threads;
  }

  void remember(const std::string& host, const Result<Addresses>& result, Clock::time_point started,
                Clock::time_point ended) {
    Outcome& outcome = history_[host];
    outcome.ended = ended;
    outcome.was_slow = ended - started >= limits_.slow_after;
    // The address of a name that was deleted may be given to another server.
    if (result || result.error().code == Errc::unavailable) outcome.addresses = result.value_or(Addresses{});
    if (history_.size() > limits_.remembered_names_max)
      history_.erase(std::ranges::min_element(history_, {}, [](const auto& entry) { return entry.second.ended; }));
  }

  void complete(const std::string& host, const Result<Addresses>& result) {
    const auto query = queries_.find(host);
    for (const auto& [key, waiter] : query->second.waiters) {
      waiter.mailbox->post(waiter.executor, [weak = waiter.lookup, result]() mutable {
        if (const auto lookup = weak.lock()) lookup->finish(std::move(result));
      });
    }
    erase(query);
  }

  void erase(Queries::iterator query) {
    if (Pool* pool = query->second.queued_in) pool->queue.erase(query->second.position);
    queries_.erase(query);
  }

  const ResolverLimits limits_;
  const Resolve resolve_;
  std::mutex mutex_;  // guards everything below
  Pool fast_, new_, slow_;
  Queries queries_;
  std::map<std::string, Outcome> history_;
};

std::shared_ptr<Resolver> make_resolver(ResolverLimits limits, Resolver::Resolve resolve) {
  return std::make_shared<Resolver>(limits, std::move(resolve));
}

const std::shared_ptr<Resolver>& system_resolver() {
  // It is never destroyed, because other threads can still use it while the process exits.
  static const auto* resolver = new std::shared_ptr<Resolver>(make_resolver({}, call_getaddrinfo));
  return *resolver;
}

Lookup::Lookup(const asio::any_io_executor& executor, std::string host, std::chrono::milliseconds timeout)
    : timer_(executor, timeout), host_(std::move(host)), timeout_(timeout) {}

Lookup::~Lookup() {
  if (resolver_) resolver_->remove(*this);
}

std::shared_ptr<Lookup> Lookup::start(const asio::any_io_executor& executor, std::string host,
                                      std::chrono::milliseconds timeout, const std::shared_ptr<Resolver>& resolver) {
  auto lookup = std::make_shared<Lookup>(executor, std::move(host), timeout);
  boost::system::error_code is_name;
  const auto address = asio::ip::make_address(lookup->host_, is_name);
  if (is_name) {
    lookup->resolver_ = resolver;
    resolver->add(lookup);
  } else {
    lookup->finish(Addresses{unmapped({address, 0}).address()});
  }
  return lookup;
}

Result<Addresses> Lookup::result() const {
  const bool is_final =
      result_ && (*result_ || result_->error().code == Errc::unavailable || result_->error().code == Errc::cancelled);
  if (!is_final && !last_known_.empty()) {
    thread_local LogLimit log_limit;
    if (log_limit.admit())
      spdlog::warn("DNS is slow or failing: using the last known address of {}, {}", host_, last_known_[0].to_string());
    return last_known_;
  }
  if (result_) return *result_;
  return fail(Errc::timeout, "{} {}: no response from DNS within {} ms", kCannotResolve, host_, timeout_.count());
}

void Lookup::cancel() { finish(fail(Errc::cancelled, "the lookup of {} was cancelled", host_)); }

void Lookup::finish(Result<Addresses> result) {
  if (result_) return;
  result_ = std::move(result);
  timer_.expires_after({});
}

Result<Addresses> resolve_blocking(const std::string& host) {
  asio::io_context io(1);
  const auto lookup = Lookup::start(io.get_executor(), host, std::chrono::seconds(30));
  lookup->async_wait([](const boost::system::error_code&) {});
  io.run();
  return lookup->result();
}

}  // namespace gantry::net
