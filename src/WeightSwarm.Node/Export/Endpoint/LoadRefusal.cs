using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>A request that gets no file; tools read the code, and people the message.</summary>
/// <param name="status">Of HTTP.</param>
/// <param name="code">The hub's own word for it, in the header X-Error-Code; empty: it has none.</param>
/// <param name="message">Names the thing, the value and the remedy.</param>
internal sealed class LoadRefusal(int status, string code, string message) : Exception(message)
{
    public int Status => status;
    public string Code => code;

    public static LoadRefusal NoModel(string name) => new(
        StatusCodes.Status404NotFound, "RepoNotFound",
        $"no model '{name}' is catalogued in this node's network; `weightswarm ls` lists what is");

    public static LoadRefusal NoRevision(string name, string revision) => new(
        StatusCodes.Status404NotFound, "RevisionNotFound",
        $"Invalid rev id: {revision}; `weightswarm ls` lists the revisions of {name}");

    public static LoadRefusal NoFile(string path, string revision) => new(
        StatusCodes.Status404NotFound, "EntryNotFound", $"{path} does not exist on \"{revision}\"");

    /// <summary>Tools ask again after a while, or take what they have.</summary>
    public static LoadRefusal NotNow(string message) => new(StatusCodes.Status503ServiceUnavailable, "", message);
}
