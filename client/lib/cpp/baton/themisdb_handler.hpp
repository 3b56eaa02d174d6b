// Part of baton/themisdb.hpp, not an interface of its own: captures the type of an exception that a task throws.
//
// ThemisDB releases the lock in a destructor, before anything catches the exception. C++ gives no access to an
// exception during stack unwinding, so the type has to be saved where the task is called.
#ifndef BATON_THEMISDB_HANDLER_HPP
#define BATON_THEMISDB_HANDLER_HPP

#include <cstdlib>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <typeinfo>
#include <utility>
#if __has_include(<stop_token>)
#include <stop_token> // defines __cpp_lib_jthread, but not in C++17
#endif

#include <cxxabi.h>

namespace baton::themisdb::detail
{

// The type of the exception that a task of this thread's job has thrown, if any. It can be thread-local because the
// same thread acquires the lock, runs the tasks and releases the lock.
inline std::optional<std::string> &thrownType()
{
    static thread_local std::optional<std::string> name;
    return name;
}

// Returns the type of the current exception, such as "std::runtime_error". Call it only in a catch block.
inline std::string currentExceptionType()
{
    // An exception of another language, or the cancellation of a thread, has no C++ type.
    const std::type_info *type = std::current_exception() ? abi::__cxa_current_exception_type() : nullptr;
    if (type == nullptr) {
        return "a task threw an exception of an unknown type";
    }
    const std::unique_ptr<char, void (*)(void *)> name(abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr),
                                                       std::free);
    return name ? name.get() : type->name();
}

// Implements themis::maintenance::IMaintenanceTaskHandler by calling another handler. It saves the type of an
// exception in thrownType, and rethrows the exception unchanged.
template <class Interface, class TaskType> class Handler : public Interface
{
  public:
    using Result = decltype(std::declval<Interface &>().execute(std::string(), std::declval<TaskType>()));

    explicit Handler(std::shared_ptr<Interface> inner) : inner_(std::move(inner))
    {
    }

    using Interface::execute;

    Result execute(const std::string &jobId, TaskType type) override
    {
        return callInner(jobId, type);
    }

    std::string handlerName() const override
    {
        return inner_->handlerName();
    }

  protected:
    template <class... Arguments> Result callInner(const Arguments &...arguments)
    {
        try {
            return inner_->execute(arguments...);
        } catch (...) {
            thrownType() = currentExceptionType();
            throw;
        }
    }

  private:
    const std::shared_ptr<Interface> inner_;
};

// A Handler that also passes on the stop token, if the compiler has that type and ThemisDB's interface takes one.
template <class Interface, class TaskType, class = void> struct StoppableHandler final : Handler<Interface, TaskType> {
    using Handler<Interface, TaskType>::Handler;
};

#ifdef __cpp_lib_jthread
template <class Interface, class TaskType>
struct StoppableHandler<Interface, TaskType,
                        decltype(void(std::declval<Interface &>().execute("", TaskType(), std::stop_token())))>
    final : Handler<Interface, TaskType> {
    using Base = Handler<Interface, TaskType>;
    using Base::Base;
    using Base::execute;

    typename Base::Result execute(const std::string &jobId, TaskType type, std::stop_token stop) override
    {
        return this->callInner(jobId, type, stop);
    }
};
#endif

// Never defined. It only serves to deduce the interface type that registerTaskHandler takes.
template <class Result, class Class, class TaskType, class Pointer>
typename std::decay_t<Pointer>::element_type *handlerInterfaceOf(Result (Class::*)(TaskType, Pointer));

template <class Orchestrator>
using HandlerInterface = std::remove_pointer_t<decltype(handlerInterfaceOf(&Orchestrator::registerTaskHandler))>;

} // namespace baton::themisdb::detail

#endif
