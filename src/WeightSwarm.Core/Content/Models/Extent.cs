namespace WeightSwarm.Core.Content.Models;

/// <summary>How much of a commit an entry covers.</summary>
public enum Extent
{
    /// <summary>Nothing was recorded: the revision is not a commit, or version 0.1 wrote the entry.</summary>
    Unknown,
    /// <summary>Every file of the commit, except junk and secrets.</summary>
    Commit,
    /// <summary>Some of the commit's files.</summary>
    Selection,
    /// <summary>Files of the commit from a cache or download that did not have the commit's file list.</summary>
    Unconfirmed,
}
