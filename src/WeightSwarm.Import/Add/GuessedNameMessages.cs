using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>Messages about a model name whose organisation is only the name of a parent folder.</summary>
public static class GuessedNameMessages
{
    /// <summary>Asks the user to check the name before confirming.</summary>
    public static string Warn(string name) =>
        $"warning: the name {name} comes only from the folder's path; if it is wrong, use 'add' with --name ORG/MODEL";

    /// <summary>Explains why the model at a path was not published. The revision may be empty.</summary>
    public static string Reject(string name, string revision, string path) =>
        $"the name {name} comes only from the folder's path, and Hugging Face did not confirm it; correct it if " +
        $"necessary, and run `weightswarm add {ShellQuoting.Quote(path)} --name {name}" +
        $"{(revision.Length > 0 ? $" --revision {revision}" : "")}`";
}
