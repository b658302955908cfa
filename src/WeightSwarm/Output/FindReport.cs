using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>The text of <c>find</c>: of each model how well it is kept, and the command that gets it back.</summary>
internal static class FindReport
{
    public static void Write(TextOutput text, FindReply reply)
    {
        if (Reason(reply.By) is { Length: > 0 } reason) text.Line(reason);
        foreach (var found in reply.Found)
        {
            var model = found.Model;
            text.Line(
                $"{model.Name}@{Words.Brief(model.Revision)}, {ByteSize.FormatCompact(model.Bytes)}: {State(found)}");
            foreach (var file in found.Files) text.Line($"  has {file.Path}, {ByteSize.FormatCompact(file.Bytes)}");
            if (!found.Watched || found.Copies > 0) text.Line($"  {Command(found)}");
        }
        if (reply.Unread > 0)
            text.Line($"Not looked into: {Plural.Format(reply.Unread, "model")} whose list of files no node gave now");
    }

    private static string Reason(string by) => by switch
    {
        "other-revision" => "This revision is not kept, but another is:",
        "source" => "Kept under another name:",
        "relative" => "It is not kept itself, but models that were made from it or need it are:",
        _ => "",
    };

    private static string State(FoundInfo found) =>
        !found.Watched ? "other nodes count its copies"
        : found.Copies == 0 ? "no whole copy is left"
        : $"{(found.Copies == 1 ? "1 copy" : $"{found.Copies} copies")}, {found.Online} online now"
            + (found.Model.State == "withdrawn" ? "; withdrawn: get it while it is there" : "");

    private static string Command(FoundInfo found)
    {
        var name = ShellText.Word($"{found.Model.Name}@{Words.Brief(found.Model.Revision)}");
        var files = string.Concat(found.Files.Select(file => $" --files {ShellText.Word(file.Path)}"));
        return $"weightswarm restore {name} DIR{files}";
    }
}
