using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>The reason why a model is added. The values are stored, and are in order of priority.</summary>
public enum AddTrigger
{
    /// <summary>A user asked for this model.</summary>
    Command,

    /// <summary>A <c>follow</c> rule found a model that was published after the rule was created.</summary>
    NewPublication,

    /// <summary>A <c>follow</c> rule found an older model.</summary>
    Backfill,

    /// <summary>A catalogued model has an earlier commit. This never starts a download job.</summary>
    History,
}

/// <summary>The options of <c>add</c> that do not depend on where the model comes from.</summary>
public sealed record AddOptions
{
    /// <summary>ORG/MODEL; empty to take it from the folder or the server.</summary>
    public string Name { get; init; } = "";

    /// <summary>
    /// Any common spelling; empty to use the model card's. Without either, the files must match a catalogued model.
    /// </summary>
    public string Licence { get; init; } = "";

    /// <summary>On a server, a branch, tag or commit. Empty to detect it, or to derive it from the content.</summary>
    public string Revision { get; init; } = "";

    /// <summary>Target number of replicas; 0 uses the network's default.</summary>
    public int Copies { get; init; }

    /// <summary>Whether to accept structurally broken weight files.</summary>
    public bool Force { get; init; }

    /// <summary>Patterns of files to include that would otherwise be left out.</summary>
    public IReadOnlyCollection<string> Include { get; init; } = [];

    /// <summary>Patterns of files to leave out.</summary>
    public IReadOnlyCollection<string> Exclude { get; init; } = [];

    internal AddTrigger Trigger { get; init; }

    /// <exception cref="CommandException">The name, licence or revision is invalid.</exception>
    internal void Validate()
    {
        _ = ParseName();
        _ = ParseLicence();
        if (Revision.Length > 0 && ModelName.ValidateRevision(Revision) is { } fault)
            throw new CommandException(ErrorCode.BadRevision, fault);
    }

    /// <summary>Returns null if no name was given.</summary>
    /// <exception cref="CommandException">The name is invalid.</exception>
    internal ModelName? ParseName() => Name.Length == 0
        ? null : ModelName.Parse(Name, out var fault) ?? throw new CommandException(ErrorCode.BadName, fault);

    /// <summary>Returns the SPDX identifier; empty if no licence was given.</summary>
    /// <exception cref="CommandException">The licence is unknown.</exception>
    internal string ParseLicence()
    {
        if (Licence.Length == 0) return "";
        var parsed = LicenceNameParser.Parse(Licence);
        return parsed.Licence ?? throw new CommandException(ErrorCode.UnknownLicence, parsed.Reason);
    }
}
