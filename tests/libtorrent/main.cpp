// Runs each test in its own process, because a missing patch may crash it. Tests write into the current folder.
#include "test.hpp"

#include <cstring>
#include <iostream>
#include <sys/wait.h>
#include <unistd.h>

constexpr unsigned timeout_seconds = 60;

static int run_in_child(void (*test)())
{
    alarm(timeout_seconds);
    try {
        test();
        return 0;
    } catch (std::exception const& error) {
        std::cout << error.what() << std::endl;
        return 1;
    }
}

int main()
{
    bool has_failed = false;
    for (auto const& [name, test] : all_tests) {
        auto const child = fork();
        if (child == 0)
            return run_in_child(test);
        int status = 0;
        CHECK(child > 0 && waitpid(child, &status, 0) == child);
        if (WIFSIGNALED(status))
            std::cout << strsignal(WTERMSIG(status)) << std::endl;
        std::cout << (status == 0 ? "ok      " : "FAILED  ") << name << std::endl;
        has_failed = has_failed || status != 0;
    }
    return has_failed ? 1 : 0;
}
