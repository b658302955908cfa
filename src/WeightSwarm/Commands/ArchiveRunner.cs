using System.IO.Enumeration;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Client;
using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>restore --archive</c>: writes or refreshes shelf copies, one model after another.</summary>
internal sealed class ArchiveRunner(CliSession session, StandaloneSession standalone, string folder)
{
    private readonly RestoreArchiveOutput _output = new() { Folder = folder };
    private ExitCode _exit;
    private bool _hasWrongFile;

    /// <summary>
    /// Archives the models with the given names, matching patterns against <paramref name="listed"/>. Returns the exit
    /// code of the first model that failed.
    /// </summary>
    public async Task<ExitCode> RunAsync(
        string[] names, IReadOnlyList<ModelInfo> listed, Func<ClientRestore, Task<RestoreResult>> run)
    {
        var pending = names.SelectMany(name => Expand(name, listed)).DistinctBy(model => model.Reference).ToList();
        for (var at = 0; at < pending.Count; at++)
        {
            var (reference, label) = pending[at];
            if (IsArchived(reference)) continue;
            try
            {
                var result = await standalone.RestoreAsync(
                    new RestoreRequest { Model = reference, Folder = folder },
                    restore => run(restore with { IsArchive = true }));
                Add(result);
                pending.AddRange(result.Model.AlsoCovers.Select(id => (id, $"{label} ({id[..12]})")));
            }
            catch (Exception e)
                when (e is CommandException or RpcException or IOException or UnauthorizedAccessException
                    && !session.Cancellation.IsCancellationRequested)
            {
                AddFailure(label, e as CommandException
                    ?? (e is RpcException rpc
                        ? DaemonErrorMapper.From(rpc) : new(ErrorCode.Io, e.Message)));
            }
        }
        _output.Warnings.Add(standalone.Warnings);
        _output.Sites.Add(standalone.Sites);
        session.Print(_output, WriteSummary);
        return _exit;
    }

    private List<(string Reference, string Label)> Expand(string name, IReadOnlyList<ModelInfo> listed)
    {
        // A question mark in a URL or magnet link is not a wildcard.
        if (name.Contains(':') || !name.AsSpan().ContainsAny('*', '?')) return [(name, name)];
        var pattern = name.Contains('@') ? name : $"{name}@*";
        var matches = listed.Select(model => (model.InfoHashV2, Label: $"{model.Name}@{model.Revision}"))
            .Where(model => FileSystemName.MatchesSimpleExpression(pattern, model.Label)).ToList();
        if (matches.Count == 0 && name != "*")
            AddFailure(
                name, new(ErrorCode.NoSuchModel, "no model matches; `weightswarm ls` lists them"));
        return matches;
    }

    private bool IsArchived(string id) => _output.Models.Any(done => done.Model.InfoHashV2 == id);

    private void Add(RestoreResult result)
    {
        if (IsArchived(result.Model.InfoHashV2)) return;
        GitCommitProofReport.AddWarning(result);
        _hasWrongFile |= GitCommitProofReport.HasWrongFile(result);
        _output.Models.Add(new ArchivedModel
        {
            Model = result.Model,
            Folder = result.Folder,
            FilesWritten = (uint)result.Made.Count,
            BytesFetched = result.BytesFetched,
            Proof = GitCommitProofReport.GetIfValid(result.Proof),
        });
        if (session.Json) return;
        var change = result.Made.Count == 0 ? "already intact" : $"wrote {Plural.Format(result.Made.Count, "file")}";
        session.Print(_output, text => text.Line(
            ($"{result.Model.GetLabel(DisplayFormatter.Abbreviate(result.Model.Revision))}: {change}. " +
                GitCommitProofReport.FormatResult("The files", result.Proof)).TrimEnd()));
        foreach (var warning in result.Model.Warnings) session.PrintHint($"Warning: {result.Model.Name}: {warning}.");
    }

    private void AddFailure(string model, CommandException error)
    {
        if (_exit == ExitCode.Ok) _exit = error.ExitCode;
        _output.Failed.Add(new ArchiveFailure { Model = model, Code = error.CodeName, Message = error.Message });
        session.PrintHint($"weightswarm: {model} was not archived: {error.Message}");
    }

    private void WriteSummary(TextOutput text)
    {
        var bytes = (ulong)_output.Models.Sum(done => (long)done.Model.Bytes);
        var state = _hasWrongFile ? "as preserved" : "verified";
        text.Line(
            $"Archived {Plural.Format(_output.Models.Count, "model")}, {ByteSize.FormatCompact(bytes)}, in {folder}" +
            (_output.Failed.Count == 0 ? $"; all files {state}" : $"; {_output.Failed.Count} failed"));
        foreach (var line in PublishedSitesReport.Describe(_output.Sites)) text.Line(line);
    }
}
