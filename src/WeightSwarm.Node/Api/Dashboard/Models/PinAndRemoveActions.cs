using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Handles the buttons that pin, unpin or remove a model on this node, or undo its removal.</summary>
internal sealed class PinAndRemoveActions(
    PinHandler pins, StopSharingHandler stopSharing, ModelDeclineRuleHandler rules, SwarmHandle swarm,
    NodeStore store) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapAction("pin", PinAsync);
        app.MapAction("unpin", UnpinAsync);
        app.MapAction("review-removal", ReviewRemovalAsync);
        app.MapAction("remove", RemoveAsync);
        app.MapAction("allow", AllowAsync);
    }

    private async Task<DashboardActionResult> PinAsync(FormValues form, CancellationToken cancellation) =>
        RedirectTo((await pins.PinAsync(new PinRequest { Model = GetId(form) }, cancellation)).Model);

    private async Task<DashboardActionResult> UnpinAsync(FormValues form, CancellationToken cancellation) =>
        RedirectTo((await pins.UnpinAsync(new PinRequest { Model = GetId(form) }, cancellation)).Model);

    private async Task<DashboardActionResult> ReviewRemovalAsync(FormValues form, CancellationToken cancellation) =>
        DashboardActionResult.Show(await RenderChoiceAsync(GetId(form), cancellation));

    /// <summary>
    /// Removes a model from this node. If that could delete the last copy, first asks the user to accept the loss.
    /// </summary>
    private async Task<DashboardActionResult> RemoveAsync(FormValues form, CancellationToken cancellation)
    {
        var (id, now) = (GetId(form), form["now"] == "yes");
        // Other copies may have gone, or the model been withdrawn, since the choice was shown.
        if (form["accept-loss"] != "yes" && RemoveModelPage.MayLoseModel(await PreviewAsync(id, now, cancellation)))
            return DashboardActionResult.Show(await RenderChoiceAsync(id, cancellation) with
            {
                Problem = new CommandException(
                    CommandExitCode.Failure, "not-confirmed", "nothing was deleted, because this may be the last copy"),
            });
        return DashboardActionResult.Show(RemoveModelPage.RenderOutcome(
            await stopSharing.UnshareAsync(new UnshareRequest { Model = id, Now = now }, cancellation)));
    }

    /// <summary>Deletes the decline rule that removing a model added, so that this node may fetch it again.</summary>
    private async Task<DashboardActionResult> AllowAsync(FormValues form, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var entry = ModelLookup.FindEntry(snapshot, store, GetId(form));
        if (stopSharing.FindRule(entry) is { } rule)
            await rules.AcceptAsync(new AcceptRequest { Number = (uint)rule }, cancellation);
        return DashboardActionResult.Redirect(
            snapshot?.View?.Find(entry.ModelId) is null ? "/models" : $"/models/{entry.ModelId}");
    }

    private async Task<DashboardPage> RenderChoiceAsync(string id, CancellationToken cancellation) =>
        RemoveModelPage.RenderChoice(
            await PreviewAsync(id, now: false, cancellation), await PreviewAsync(id, now: true, cancellation));

    private Task<UnshareReply> PreviewAsync(string id, bool now, CancellationToken cancellation) =>
        stopSharing.UnshareAsync(new UnshareRequest { Model = id, Now = now, Preview = true }, cancellation);

    // A name could come to mean another revision between the page and the click.
    private static string GetId(FormValues form) => Hash256.TryParseHex(form["model"], out _) ? form["model"]
        : throw CommandException.Usage("bad-model", $"'{form["model"]}' is not a model's info-hash: reload the page");

    private static DashboardActionResult RedirectTo(ModelInfo model) =>
        DashboardActionResult.Redirect(model.State == "active" ? $"/models/{model.InfoHashV2}" : "/models");
}
