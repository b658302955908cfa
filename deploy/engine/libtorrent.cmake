# Included in the build of the bundled libtorrent. Most of the time goes into Boost's templates, so files are compiled
# in batches.
cmake_language(DEFER CALL set_target_properties torrent-rasterbar PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 20)

# These have names, macros or using directives that conflict with other files.
set_source_files_properties(
  src/copy_file.cpp src/drive_info.cpp src/ed25519/sc.cpp src/posix_part_file.cpp src/puff.cpp
  src/upnp.cpp src/udp_socket.cpp src/natpmp.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
