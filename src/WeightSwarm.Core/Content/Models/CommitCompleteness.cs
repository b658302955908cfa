namespace WeightSwarm.Core.Content.Models;

/// <summary>Whether a catalogue entry covers all of a Git commit's files or only some.</summary>
public enum CommitCompleteness
{
    /// <summary>Not recorded: the revision is not a Git commit, or version 0.1 wrote the catalogue entry.</summary>
    Unknown,
    /// <summary>
    /// Every file of the commit, except those that <see cref="Metadata.SkippedFileNames"/> lists or that contain
    /// secrets.
    /// </summary>
    Commit,
    /// <summary>Some of the commit's files.</summary>
    Selection,
    /// <summary>Possibly incomplete: the files came from a cache or download without the commit's file list.</summary>
    Unconfirmed,
}
