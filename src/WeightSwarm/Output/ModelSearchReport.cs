using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Text output of <c>find</c>: each model's copies and the command that restores it.</summary>
internal static class ModelSearchReport
{
    public static void Write(TextOutput text, FindReply reply)
    {
        if (DescribeMatch(reply.By) is { Length: > 0 } reason) text.Line(reason);
        foreach (var found in reply.Found)
        {
            var model = found.Model;
            text.Line(
                $"{model.Name}@{DisplayFormatter.Abbreviate(model.Revision)}, {ByteSize.FormatCompact(model.Bytes)}: " +
                FormatState(found) + (found.Superseded ? "; superseded by another entry of this commit" : ""));
            foreach (var file in found.Files)
                text.Line($"  contains {file.Path}, {ByteSize.FormatCompact(file.Bytes)}");
            if (!found.Watched || found.Copies > 0) text.Line($"  {FormatRestoreCommand(found)}");
        }
        if (reply.Unread > 0)
            text.Line(
                $"Not searched: {Plural.Format(reply.Unread, "model")} with no file list available from any node");
    }

    private static string DescribeMatch(string by) => by switch
    {
        "other-revision" => "This revision is not in the network, but another one is:",
        "source" => "The network has this model under another name:",
        "relative" => "This model is not in the network, but these derive from it or need it:",
        _ => "",
    };

    private static string FormatState(FoundInfo found) =>
        !found.Watched ? "this node does not know how many copies exist"
        : found.Copies == 0 ? "no complete copy is left"
        : $"{(found.Copies == 1 ? "1 copy" : $"{found.Copies} copies")}, {found.Online} online now"
            + (found.Model.State == "withdrawn" ? "; withdrawn, so restore it while copies remain" : "");

    private static string FormatRestoreCommand(FoundInfo found)
    {
        var name = found.Superseded ? DisplayFormatter.Abbreviate(found.Model.InfoHashV2)
            : ShellQuoting.Quote($"{found.Model.Name}@{DisplayFormatter.Abbreviate(found.Model.Revision)}");
        var files = string.Concat(found.Files.Select(file => $" --files {ShellQuoting.Quote(file.Path)}"));
        return $"weightswarm restore {name} DIR{files}";
    }
}
