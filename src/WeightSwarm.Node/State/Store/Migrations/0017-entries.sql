-- Version 17: the entries of the models on this node, independent of any catalogue.
CREATE TABLE local_entry (
    model BLOB PRIMARY KEY,
    entry BLOB NOT NULL
) STRICT;
