using System.Collections.Immutable;
using WeightSwarm.Control.Replies;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>A model that <c>adopt</c> found on this machine, with its status in the network.</summary>
internal sealed record DiscoveredModelRow(DiscoveredModel Model, StandingInfo Status)
{
    public string Title => Model.Title;

    public bool IsShared => Status.GetStanding() is SharingStatus.Shared or SharingStatus.Proposed;

    /// <summary>Whether the model is complete and not yet shared.</summary>
    public bool CanBeShared => !IsShared && Reason.Length == 0;

    /// <summary>Whether the network has fewer copies of the model than it wants, or none.</summary>
    public bool NeedsCopy => Status.GetStanding() is SharingStatus.Missing or SharingStatus.Few;

    /// <summary>Whether the model has no name, either in the catalogue or locally.</summary>
    public bool HasNoName => Status.Model.Length == 0 && Model.Name.Length == 0;

    /// <summary>Whether the model would be published under a name that was only guessed from its path.</summary>
    public bool IsNameUnconfirmed => Model.IsNameGuessed && Status.Model.Length == 0 && !Status.NameConfirmed;

    /// <summary>Whether the model is uncatalogued and its licence is unknown.</summary>
    public bool HasNoLicence => Status.Model.Length == 0 && Licence.Length == 0;

    /// <summary>The licence in the model's files or, failing that, on Hugging Face; empty if unknown.</summary>
    public string Licence => Model.Licence.Length > 0 ? Model.Licence : Status.Licence;

    /// <summary>
    /// Message that tells the user how to supply the model's missing name or, if it has one, licence.
    /// </summary>
    public string UnknownNotice => HasNoName
        ? $"Cannot identify {Title}: add it with 'weightswarm add PATH --name ORG/MODEL'"
        : $"The licence of {Title} is unknown: share it with `weightswarm adopt {ShellQuoting.Quote(Title)} " +
            "--licence SPDX`";

    /// <summary>Why the model may be private, as a phrase to follow its name; empty if there is no such sign.</summary>
    public string PrivateReason => Status.PrivateReason;

    /// <summary>Why a model that is not known to be public is skipped, as a phrase to follow its name.</summary>
    public string SkipReason => PrivateReason.Length > 0 ? PrivateReason : ModelVisibility.Unchecked;

    /// <summary>Message that explains why the model is skipped and how to share it anyway.</summary>
    public string SkipNotice => FormatSkipNotice(SkipReason);

    /// <summary>Formats <see cref="SkipNotice"/> with another reason.</summary>
    public string FormatSkipNotice(string reason) => ModelVisibilityChecker.FormatNotice(
        Title, reason, "adopt " + ShellQuoting.Quote(Model.IsPlain || Model.Name.Length == 0 ? Model.Path
            : Model.Revision.Length > 0 ? $"{Model.Name}@{Model.Revision}" : Model.Name));

    /// <summary>Why the model cannot be shared, as a phrase to follow its name; empty if it can.</summary>
    public string Reason =>
        Model.Missing is [var first, .. var more]
            ? $"is missing {first}" + (more.IsEmpty ? "" : $" and {more.Length} more")
        : Model.Problem.Length > 0 ? $"cannot be shared: {Model.Problem}"
        : !Model.HasWeights ? "has no weight files"
        : Status.IsTooSmall
            ? $"has too little of the catalogued model {Status.Model} to be shared: 'weightswarm restore " +
                $"{ShellQuoting.Quote(Status.Model)} DIR' downloads the rest"
        : "";

    public string StatusText =>
        Reason.Length > 0 && !IsShared ? Model.Problem.Length > 0 ? "cannot be shared" : "incomplete"
        : Status.GetStanding() switch
        {
            SharingStatus.Missing => HasNoCopyLeft ? "no copy left" : "nobody has it",
            SharingStatus.Few when Status.Copies >= Status.TargetCopies => "at risk",
            SharingStatus.Few => $"{Status.Copies} of {Status.TargetCopies} copies",
            SharingStatus.Safe => "safe",
            SharingStatus.Shared => "already shared by this node",
            _ => "shared, waits for a curator",
        };

    /// <summary>
    /// Sorts the models that the network has lost first, then by copies, and last those that cannot be shared.
    /// </summary>
    public static ImmutableArray<DiscoveredModelRow> Sort(IEnumerable<DiscoveredModelRow> rows) =>
        [.. rows.OrderBy(row => row.SortKey)];

    private bool HasNoCopyLeft => Status.Model.Length > 0 && Status.GetStanding() == SharingStatus.Missing;

    private (int, double, string, string) SortKey => (
        !Model.HasWeights ? 4 : !CanBeShared ? 3 : HasNoCopyLeft ? 0 : NeedsCopy ? 1 : 2,
        Status.TargetCopies == 0 ? 0 : (double)Status.Copies / Status.TargetCopies, Title, Model.Revision);
}
