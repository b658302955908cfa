-- Version 19: the slices that were marked as cached for the endpoint's clients become ordinary replicas.
DELETE FROM meta WHERE key GLOB 'cached:*';
