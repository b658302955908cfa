-- Version 18: the catalogues of networks that this node has left, and the queue of models that it offers.
CREATE TABLE former_record (
    network BLOB NOT NULL,
    author BLOB NOT NULL,
    kind INTEGER NOT NULL,
    subject BLOB NOT NULL,
    seq INTEGER NOT NULL,
    expires_ms INTEGER NOT NULL,
    envelope BLOB NOT NULL,
    PRIMARY KEY (network, author, kind, subject)
) STRICT;

CREATE TABLE offer (
    position INTEGER PRIMARY KEY,
    model BLOB NOT NULL UNIQUE,
    entry BLOB NOT NULL,
    offered_ms INTEGER NOT NULL,
    overrides_ms INTEGER NOT NULL,
    refusal TEXT
) STRICT;

CREATE TABLE offer_restriction (
    model BLOB PRIMARY KEY,
    restriction INTEGER NOT NULL
) STRICT;
