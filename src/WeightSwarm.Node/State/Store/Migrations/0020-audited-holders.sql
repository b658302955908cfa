-- Version 20: the models that each other node has proved, and the audit that it has left unanswered.
CREATE TABLE audit_holder (
    holder BLOB PRIMARY KEY,
    proved_ms INTEGER NOT NULL,
    has_answered INTEGER NOT NULL,
    models BLOB NOT NULL,
    unanswered_model BLOB,
    unanswered_slice INTEGER NOT NULL,
    unanswered_ms INTEGER NOT NULL,
    is_confirmed INTEGER NOT NULL
) STRICT;
