cmake_minimum_required(VERSION 3.20)
project(weightswarm_torrent LANGUAGES CXX)

# deploy/packages puts the pinned libtorrent there if the system's is not supported.
find_package(LibtorrentRasterbar QUIET HINTS "${CMAKE_SOURCE_DIR}/../../../out/libtorrent")
if(NOT LibtorrentRasterbar_FOUND)
  message(FATAL_ERROR "libtorrent-rasterbar's development files are not installed: run ./deploy/packages")
endif()
if(LibtorrentRasterbar_VERSION VERSION_LESS 2.0.8 OR LibtorrentRasterbar_VERSION VERSION_GREATER_EQUAL 2.1)
  unset(LibtorrentRasterbar_DIR CACHE)
  message(FATAL_ERROR "libtorrent ${LibtorrentRasterbar_VERSION} is not supported, only 2.0.8 and later 2.0 releases: "
    "run ./deploy/packages, which compiles one")
endif()

add_library(weightswarm_torrent SHARED
  absent_sources.cpp alerts.cpp binding.cpp cut_files.cpp dht.cpp error.cpp linger.cpp magnet.cpp metainfo.cpp
  metainfo_create.cpp on_demand.cpp outsiders.cpp read_ahead.cpp reconnect.cpp save_folders.cpp session.cpp settings.cpp
  spanning_disk.cpp torrent_add.cpp torrent_calls.cpp torrent_state.cpp)
target_link_libraries(weightswarm_torrent PRIVATE LibtorrentRasterbar::torrent-rasterbar)
target_compile_options(weightswarm_torrent PRIVATE -Wall -Wextra -Werror -ffile-prefix-map=${CMAKE_SOURCE_DIR}=.)
set_target_properties(weightswarm_torrent PROPERTIES
  UNITY_BUILD ON # most of the time goes into libtorrent's headers
  UNITY_BUILD_BATCH_SIZE 10
  CXX_STANDARD 17
  CXX_STANDARD_REQUIRED ON
  CXX_EXTENSIONS OFF
  CXX_VISIBILITY_PRESET hidden
  VISIBILITY_INLINES_HIDDEN ON
  BUILD_RPATH "$ORIGIN" # a libtorrent that lies beside it is taken first
  LINK_OPTIONS "-Wl,--no-undefined")
# Their classes have members of file-local types, which compilers reject in an included file.
set_source_files_properties(read_ahead.cpp spanning_disk.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
