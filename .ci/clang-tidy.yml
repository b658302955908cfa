Checks: >
  bugprone-*, clang-analyzer-*, clang-diagnostic-*, performance-*, portability-*,
  -bugprone-easily-swappable-parameters
WarningsAsErrors: '*'
