-- Version 16: how many copies each model had.
CREATE TABLE copy_count (
    model BLOB NOT NULL,
    since_ms INTEGER NOT NULL,
    copies INTEGER NOT NULL,
    PRIMARY KEY (model, since_ms)
) STRICT, WITHOUT ROWID;
