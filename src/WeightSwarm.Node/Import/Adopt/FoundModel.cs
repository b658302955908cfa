using System.Collections.Immutable;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>A file of a model that was found on this machine.</summary>
/// <param name="Path">In the model: relative, '/' between segments.</param>
/// <param name="Place">On the disk, absolute.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Sha256">In hex, as the program that keeps it says; empty where it does not.</param>
public sealed record FoundFile(string Path, string Place, long Bytes, string Sha256);

/// <summary>A folder in which a program keeps models.</summary>
/// <param name="Tool">The program, as people call it; "folder" for one that somebody named.</param>
/// <param name="Path">Absolute.</param>
public sealed record ModelStore(string Tool, string Path);

/// <summary>A model that some program keeps on this machine. Nothing but headers of its weights was read.</summary>
public sealed record FoundModel
{
    /// <summary>Who keeps it.</summary>
    public required ModelStore Store { get; init; }

    /// <summary>ORG/MODEL; empty where nothing says it.</summary>
    public required string Name { get; init; }

    /// <summary>As it would be catalogued; empty: derived from the content.</summary>
    public string Revision { get; init; } = "";

    /// <summary>SPDX; empty where nothing says it.</summary>
    public string Licence { get; init; } = "";

    /// <summary>Where it came from, in words; empty: a hub, under that name.</summary>
    public string Source { get; init; } = "";

    /// <summary>Where it lies: a folder, one file, or what lists its files.</summary>
    public required string Path { get; init; }

    /// <summary>
    /// Whether the files lie below <see cref="Path"/> by their paths in the model; else they have other names there.
    /// </summary>
    public bool IsPlain { get; init; } = true;

    /// <summary>Its files; empty where they could not be listed.</summary>
    public ImmutableArray<FoundFile> Files { get; init; } = [];

    /// <summary>Files that are known to lack.</summary>
    public ImmutableArray<string> Missing { get; init; } = [];

    /// <summary>Why it cannot be shared as it is, beside what lacks; empty where it can.</summary>
    public string Problem { get; init; } = "";

    /// <summary>There are weights, and not only settings or a tokenizer.</summary>
    public bool HasWeights { get; init; }

    /// <summary>Whether the files are known to be all those of the commit in <see cref="Revision"/>.</summary>
    public bool IsWholeCommit { get; init; }

    /// <summary>Why it may be the owner's private work, in words that follow its name; else empty.</summary>
    public string PrivateReason { get; init; } = "";

    /// <summary>Sum of the files.</summary>
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>Its name, or where it lies.</summary>
    public string Title => Name.Length > 0 ? Name : Path;

    /// <summary>
    /// Whether somebody means it: by its name or the last part of that, in any letter case, or by the address of its
    /// page; with '@' and the beginning of its revision, if need be.
    /// </summary>
    public bool IsNamed(string text)
    {
        var address = ModelAddress.Of(text);
        return (IsSame(Name, address.Name) || IsSame(Name[(Name.LastIndexOf('/') + 1)..], address.Name))
            && (address.Revision is "main" || Revision.StartsWith(address.Revision, StringComparison.OrdinalIgnoreCase))
            && (address.Path.Length == 0 || Files.Any(file => ModelAddress.Selects(address.Path, file.Path)));
    }

    /// <summary>The model with only the file or folder that a URL points at; itself if that is all it has.</summary>
    public FoundModel Select(string path)
    {
        var files = Files.RemoveAll(file => !ModelAddress.Selects(path, file.Path));
        return files.Length == Files.Length ? this : this with
        {
            Files = files,
            IsPlain = false,
            IsWholeCommit = false,
            Revision = CommitCheck.CommitOf(Revision) is { } commit
                ? PartOfCommit.Revision(commit, files.Select(file => file.Path)) : "",
        };
    }

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
