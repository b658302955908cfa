using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// An HTTP error response. <c>code</c> is Hugging Face's X-Error-Code value for clients, or empty if there is none.
/// <c>message</c> is for people, and includes a remedy.
/// </summary>
public sealed class ModelEndpointException(int status, string code, string message) : Exception(message)
{
    private const string RepoNotFoundCode = "RepoNotFound", RevisionNotFoundCode = "RevisionNotFound";

    internal int Status => status;
    internal string Code => code;

    /// <summary>
    /// The Git commit that is proven not to contain the requested file; empty for any other error. A client that
    /// receives this value caches the file's absence permanently, and no longer requests it even from Hugging Face.
    /// </summary>
    internal string AbsentFromCommit { get; private init; } = "";

    /// <summary>A message that clients print even if they ignore the error; empty for none.</summary>
    internal string Warning { get; private init; } = "";

    /// <summary>Whether the catalogue lacks the model or file, but Hugging Face or a mirror may have it.</summary>
    internal bool IsUncatalogued { get; init; }

    /// <summary>The missing revision of a model that came from a hub; null for any other error.</summary>
    internal ModelReference? Addable { get; private init; }

    /// <summary>Whether the model or revision is not in the catalogue at all.</summary>
    internal bool IsUnknownRevision => code is RepoNotFoundCode or RevisionNotFoundCode;

    /// <summary>Whether the data is catalogued, but this node cannot supply it now.</summary>
    internal bool IsUnavailable =>
        IsTemporary || status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status507InsufficientStorage;

    /// <summary>Whether the cause is likely to pass by itself within minutes.</summary>
    internal bool IsTemporary => status == StatusCodes.Status429TooManyRequests;

    /// <summary>Whether the file contradicts the proof of the requested commit.</summary>
    public bool IsMismatch => status == StatusCodes.Status409Conflict;

    /// <summary>The delay to suggest with status 429 or 503.</summary>
    internal TimeSpan RetryAfter { get; set; } = TimeSpan.FromSeconds(30);

    internal static ModelEndpointException ModelNotFound(string name) => CreateUncatalogued(
        RepoNotFoundCode,
        $"no model '{name}' is catalogued in this node's network; `weightswarm ls` lists the available models");

    internal static ModelEndpointException RouteNotFound(string path) => CreateUncatalogued(
        RepoNotFoundCode, $"'{path}' not found: a WeightSwarm node serves only models and datasets");

    internal static ModelEndpointException RevisionNotFound(ModelRevision other, string revision) => new(
        StatusCodes.Status404NotFound, RevisionNotFoundCode,
        $"Invalid rev id: {revision}; this network has {other.Model} at revision {other.Commit}, and " +
        "`weightswarm ls` lists any others")
    {
        IsUncatalogued = true,
        Addable = OriginLocation.NamesHubCommit(other.Best) ? new(other.Model, revision) : null,
    };

    /// <summary>Creates the error for a file that the commit provably does not have.</summary>
    internal static ModelEndpointException FileNotFound(string path, string commit) =>
        new(StatusCodes.Status404NotFound, "EntryNotFound", $"{path} does not exist on \"{commit}\"")
        {
            AbsentFromCommit = commit,
        };

    /// <summary>
    /// Creates the error for a file that was not catalogued but may exist in the Git commit.
    /// <paramref name="isInCommit"/> means that it is known to exist there. The error has the code for a missing file,
    /// the only one that clients tolerate for optional files.
    /// </summary>
    internal static ModelEndpointException FileNotPreserved(
        ModelRevision revision, string path, bool isInCommit)
    {
        var message = isInCommit
            ? $"{path} is part of {revision.Model} at {revision.Commit}, but this network does not store that file"
            : $"{path} is not among the preserved files of {revision.Model} at {revision.Commit}";
        return new(StatusCodes.Status404NotFound, "EntryNotFound", message)
        {
            IsUncatalogued = true,
            Warning = isInCommit ? message : "",
        };
    }

    /// <summary>Creates a 429 error. Unlike a 503, it makes hf wait and repeat a download's request.</summary>
    internal static ModelEndpointException Temporary(string message) =>
        new(StatusCodes.Status429TooManyRequests, "", message);

    /// <summary>Creates a 503 error, for a cause that is not worth a client's wait.</summary>
    internal static ModelEndpointException Unavailable(string message) =>
        new(StatusCodes.Status503ServiceUnavailable, "", message);

    /// <summary>Returns a copy with a remedy appended to its message, and to its warning if it has one.</summary>
    internal ModelEndpointException WithRemedy(string remedy) => new(status, code, $"{Message}; {remedy}")
    {
        AbsentFromCommit = AbsentFromCommit,
        Warning = Warning.Length > 0 ? $"{Warning}; {remedy}" : "",
        IsUncatalogued = IsUncatalogued,
        RetryAfter = RetryAfter,
    };

    private static ModelEndpointException CreateUncatalogued(string code, string message) =>
        new(StatusCodes.Status404NotFound, code, message) { IsUncatalogued = true };
}
