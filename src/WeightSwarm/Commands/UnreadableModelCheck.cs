using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Adding;
using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// Finds out whether <c>add</c> would reject a folder, before the service is restarted to read it. This process scans
/// the files, and the daemon decides. <c>asksUser</c> means that the user will be asked to confirm a guessed name.
/// </summary>
internal sealed class UnreadableModelCheck(CliSession session, bool asksUser)
{
    /// <exception cref="CommandException">Every model at the path would be rejected, or an option is invalid.
    /// </exception>
    public async Task RunAsync(AddRequest request)
    {
        List<(string Path, CommandException Error)> rejected = [];
        foreach (var model in ClientModelScan.Split(AddRequestMapper.ToPathRequest(request)))
        {
            if (await FindErrorAsync(model, new AddRequest(request) { Path = model.Path }) is not { } error) return;
            rejected.Add((model.Path, error));
        }
        foreach (var other in rejected.Skip(1))
            session.PrintMessage(AddModelPreviewReport.FormatProblem(other.Path, other.Error.Message));
        throw rejected[0].Error;
    }

    private async Task<CommandException?> FindErrorAsync(AddModelRequest model, AddRequest request)
    {
        try
        {
            await ClientModelScan.CheckAsync(model, scanned => AskIfNewAsync(request, scanned), session.Cancellation);
            return null;
        }
        catch (CommandException e)
        {
            // On a network share, the service may be able to read what root cannot.
            return e.Code == ErrorCode.Unreadable ? null : e;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.ResourceExhausted)
        {
            // The file list is too long for one message. The daemon decides after the restart.
            return null;
        }
        catch (RpcException e) when (!session.Cancellation.IsCancellationRequested)
        {
            return DaemonErrorMapper.From(e);
        }
    }

    private async Task<bool> AskIfNewAsync(AddRequest request, ClientScan model)
    {
        using var daemon = await session.ConnectAsync();
        if (model.NameGuessed && !asksUser)
        {
            var guess = new PreviewInfo { Name = model.Name, Revision = model.Revision, Path = request.Path };
            if (!await LocalModelSurvey.IsNameKnownAsync(daemon, session, guess)) model.Name = "";
        }
        var check = new CheckAddRequest { Add = request, Model = model };
        return (await daemon.Client.CheckAddAsync(check, daemon.Streaming())).IsNew;
    }
}
