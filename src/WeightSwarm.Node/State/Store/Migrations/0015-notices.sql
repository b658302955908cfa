-- Version 15: who is told of troubles, and of which.
CREATE TABLE receiver (
    address TEXT PRIMARY KEY,
    is_for_life INTEGER NOT NULL
) STRICT;

CREATE TABLE notice (
    address TEXT PRIMARY KEY,
    sent_ms INTEGER NOT NULL,
    gap_ms INTEGER NOT NULL
) STRICT;

CREATE TABLE told_trouble (
    address TEXT NOT NULL,
    name TEXT NOT NULL,
    about TEXT NOT NULL,
    text TEXT NOT NULL,
    told_ms INTEGER NOT NULL,
    times INTEGER NOT NULL,
    over_ms INTEGER NOT NULL,
    PRIMARY KEY (address, name, about)
) STRICT, WITHOUT ROWID;
