using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// An HTTP error response. <c>code</c> is Hugging Face's X-Error-Code value for clients, or empty if there is none.
/// <c>message</c> is for people, and includes a remedy.
/// </summary>
internal sealed class ModelEndpointException(int status, string code, string message) : Exception(message)
{
    public int Status => status;
    public string Code => code;

    public static ModelEndpointException ModelNotFound(string name) => new(
        StatusCodes.Status404NotFound, "RepoNotFound",
        $"no model '{name}' is catalogued in this node's network; `weightswarm ls` lists the available models");

    public static ModelEndpointException RevisionNotFound(string name, string revision) => new(
        StatusCodes.Status404NotFound, "RevisionNotFound",
        $"Invalid rev id: {revision}; `weightswarm ls` lists the revisions of {name}");

    public static ModelEndpointException FileNotFound(string path, string revision) => new(
        StatusCodes.Status404NotFound, "EntryNotFound", $"{path} does not exist on \"{revision}\"");

    /// <summary>Creates a 503 error, after which clients retry or use their cached files.</summary>
    public static ModelEndpointException Unavailable(string message) =>
        new(StatusCodes.Status503ServiceUnavailable, "", message);
}
