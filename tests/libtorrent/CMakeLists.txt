cmake_minimum_required(VERSION 3.20)
project(patch_tests LANGUAGES CXX)

# The shared library hides the classes under test, so this links the object files of the build in LIBTORRENT_BUILD.
find_package(LibtorrentRasterbar REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)
file(GLOB_RECURSE objects "${LIBTORRENT_BUILD}/CMakeFiles/torrent-rasterbar.dir/*.o")
set(library LibtorrentRasterbar::torrent-rasterbar)

add_executable(patch_tests main.cpp backport_tests.cpp session_tests.cpp ${objects})
target_include_directories(patch_tests SYSTEM PRIVATE $<TARGET_PROPERTY:${library},INTERFACE_INCLUDE_DIRECTORIES>)
target_compile_definitions(patch_tests PRIVATE $<TARGET_PROPERTY:${library},INTERFACE_COMPILE_DEFINITIONS>)
target_compile_options(patch_tests PRIVATE -O0 -U_FORTIFY_SOURCE -Wall -Wextra -Werror)
target_link_libraries(patch_tests PRIVATE OpenSSL::SSL Threads::Threads)
set_target_properties(patch_tests PROPERTIES UNITY_BUILD ON CXX_STANDARD 17)
