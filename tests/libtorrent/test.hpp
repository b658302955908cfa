// Declares tests and their checks.
#pragma once

#include <map>
#include <stdexcept>
#include <string>

inline std::map<std::string, void (*)()> all_tests;

#define TEST(name) \
    static void name(); \
    static auto const name##_entry = all_tests.emplace(#name, name); \
    static void name()

#define CHECK(condition) ((condition) ? void() : throw std::runtime_error("expected " #condition))
