using System.Collections.Immutable;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>A model that was found, and how the network stands with it.</summary>
internal sealed record AdoptRow(FoundModel Model, StandingInfo Standing)
{
    /// <summary>By which the owner knows it.</summary>
    public string Title => Model.Title;

    /// <summary>This node shares it.</summary>
    public bool IsShared => Standing.Standing is "shared" or "proposed";

    /// <summary>It is whole, and not shared yet.</summary>
    public bool CanBeShared => !IsShared && Reason.Length == 0;

    /// <summary>Another copy is wanted.</summary>
    public bool IsLacking => Standing.Standing is "missing" or "few";

    /// <summary>Of what is new to the catalogue: nothing says which model it is.</summary>
    public bool HasNoName => Standing.Model.Length == 0 && Model.Name.Length == 0;

    /// <summary>The same of its licence.</summary>
    public bool HasNoLicence => Standing.Model.Length == 0 && Model.Licence.Length == 0;

    /// <summary>
    /// Why it is shared only when named, in words that follow its name; else empty. Files whose hashes the catalogue
    /// already lists give nothing away.
    /// </summary>
    public string PrivateReason =>
        Standing.Model.Length > 0 && Model.Files.All(file => file.Sha256.Length > 0) ? ""
        : Model.PrivateReason.Length > 0 ? Model.PrivateReason : Standing.PrivateReason;

    /// <summary>The line that says why it is skipped, and how to share it anyway.</summary>
    public string SkipNotice => $"{Title} {PrivateReason}, so it is shared only if you name it: `weightswarm adopt "
        + ShellText.Word(Model.IsPlain || Model.Name.Length == 0 ? Model.Path
            : Model.Revision.Length > 0 ? $"{Model.Name}@{Model.Revision}" : Model.Name) + "`";

    /// <summary>Why it cannot be shared as it is, in words that follow its name; empty where it can.</summary>
    public string Reason =>
        Model.Missing is [var first, .. var more]
            ? $"lacks {first}" + (more.IsEmpty ? "" : $" and {more.Length} more")
        : Model.Problem.Length > 0 ? $"cannot be shared: {Model.Problem}"
        : !Model.HasWeights ? "has no weights here"
        : Standing.IsTooSmall
            ? $"is less than one part of the catalogued {Standing.Model}: "
                + $"'weightswarm restore {ShellText.Word(Standing.Model)} DIR' brings the rest"
        : "";

    /// <summary>How the network stands with it, in a few words.</summary>
    public string StandingText =>
        Reason.Length > 0 && !IsShared ? Model.Problem.Length > 0 ? "cannot be shared" : "incomplete"
        : Standing.Standing switch
        {
            "missing" => "nobody has it",
            "few" => $"{Standing.Copies} of {Standing.TargetCopies} copies",
            "safe" => "safe",
            "shared" => "already shared by this node",
            "proposed" => "shared, waits for a curator",
            _ => "watched by others",
        };

    /// <summary>The neediest first, and what cannot be shared last.</summary>
    public static ImmutableArray<AdoptRow> Sorted(IEnumerable<AdoptRow> rows) => [.. rows.OrderBy(row => row.Key)];

    private (int, double, string, string) Key => (
        !Model.HasWeights ? 4 : !CanBeShared ? 3 : IsLacking ? 0 : 1,
        Standing.TargetCopies == 0 ? 0 : (double)Standing.Copies / Standing.TargetCopies, Title, Model.Revision);
}
