using System.Text.Json.Serialization;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// A <see cref="FollowCode"/> by name, so that one from a newer version is kept, and its reason. At the time in Unix
/// milliseconds, the commit is inspected again.
/// </summary>
[method: JsonConstructor]
public sealed record FollowVerdict(
    [property: JsonPropertyName("Code")] string CodeName, string Reason = "", long UntilMs = long.MaxValue)
{
    internal FollowVerdict(FollowCode code, string reason = "", long untilMs = long.MaxValue)
        : this(code.ToName(), reason, untilMs)
    {
    }

    /// <summary>Null if this version does not know the name.</summary>
    internal FollowCode? Code => EnumNames.Parse<FollowCode>(CodeName);
}

/// <summary>Why a repository has its <see cref="FollowStatus"/>. The names are stored, and appear in JSON.</summary>
public enum FollowCode
{
    /// <summary>The commit has not been inspected.</summary>
    Unchecked,
    /// <summary>The commit can be downloaded.</summary>
    Ready,
    /// <summary>A job is downloading it.</summary>
    Downloading,
    /// <summary>The catalogue has its files.</summary>
    Unchanged,
    /// <summary>The upload has not finished.</summary>
    Incomplete,
    /// <summary>The last attempt failed, and will be retried.</summary>
    Failed,
    /// <summary>The owner cancelled its download.</summary>
    Cancelled,
    /// <summary>The model does not fit in the rule's budget.</summary>
    Budget,
    /// <summary>The model does not fit in the curator's budget.</summary>
    CuratorBudget,
    /// <summary>The model does not fit in the donated space.</summary>
    NoRoom,
    /// <summary>The model was catalogued, but this node has no entry for it now.</summary>
    Missing,
    /// <summary>No seeder could be reached, so it will be retried.</summary>
    NoSeeder,
    /// <summary>The model's files do not match its entry, or this node declines them.</summary>
    Rejected,
    /// <summary>The commit cannot be added, for example because its paths conflict.</summary>
    Unsuitable,
    /// <summary>The source no longer has it.</summary>
    Gone,
    /// <summary>The model was withdrawn from the catalogue.</summary>
    Withdrawn,
    /// <summary>The repository needs an access token.</summary>
    Gated,
    /// <summary>The repository matches one of the rule's exclusions.</summary>
    Excluded,
    /// <summary>The repository is outside the curator's scope.</summary>
    Scope,
    /// <summary>The rule does not accept its licence.</summary>
    Licence,
    /// <summary>The repository has fewer likes than the rule requires.</summary>
    Likes,
    /// <summary>The model is larger than the rule allows.</summary>
    Size,
    /// <summary>One of this node's decline rules matches it.</summary>
    Declined,
    /// <summary>An earlier commit is catalogued, and the head is added once it has stopped changing.</summary>
    Waiting,
    /// <summary>Another repository has taken the name, so a curator must decide.</summary>
    NewOwner,
    /// <summary>The model is catalogued, but some of its slices have no holder yet.</summary>
    Arriving,
}
