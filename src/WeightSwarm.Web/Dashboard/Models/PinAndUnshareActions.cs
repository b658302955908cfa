using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Listing;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Handles the buttons that pin, unpin or remove models on this node, or undo a removal.</summary>
internal sealed class PinAndUnshareActions(
    PinHandler pins, UnshareHandler stopSharing, ModelDeclineRuleHandler rules, SwarmHandle swarm,
    ModelLookup lookup, WithdrawalActions withdrawals) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapAction("pin", (form, stop) => ChangePinsAsync(form, id => pins.PinAsync(new() { Model = id }, stop)));
        app.MapAction("unpin", (form, stop) =>
            ChangePinsAsync(form, id => pins.UnpinAsync(new() { Model = id }, stop)));
        app.MapAction("review-removal", ReviewUnshareAsync);
        app.MapAction("remove", RemoveAsync);
        app.MapAction("allow", AllowAsync);
    }

    private static async Task<DashboardActionResult> ChangePinsAsync(
        FormValues form, Func<string, Task<PinsReply>> change)
    {
        var (done, error) = await ModelBatch.RunAsync(GetIds(form), change);
        if (error is not null) throw error;
        // Rebuilt from its parts, so that the field cannot redirect anywhere else.
        return DashboardActionResult.Redirect(form["back"].Split('?', 2) switch
        {
            ["/"] => "/",
            ["/models", var query] => CatalogueQuery.Parse(new QueryCollection(QueryHelpers.ParseQuery(query))).ToUrl(),
            [""] when done is [{ Model: { } model }] && model.GetState() == ModelState.Active =>
                $"/models/{model.InfoHashV2}",
            _ => "/models",
        });
    }

    private async Task<DashboardActionResult> ReviewUnshareAsync(FormValues form, CancellationToken cancellation)
    {
        if (form[RemedyMarkup.ValueField] != RiskyRemedy.AllWithdrawn)
            return DashboardActionResult.Show(await RenderChoiceAsync(GetIds(form), cancellation));
        var previews = (await stopSharing.PreviewWithdrawnAsync(cancellation)).Models;
        if (previews.Count == 0)
            return DashboardActionResult.FromNotes(form, "Nothing to delete", [UnshareMessages.NoneWithdrawn]);
        return DashboardActionResult.Show(
            UnsharePage.RenderChoice([.. previews.Select(one => new UnsharePreviews(one, one))], Html.None));
    }

    /// <summary>
    /// Removes models from this node. If that could delete a last copy, first asks the user to accept that loss.
    /// </summary>
    private async Task<DashboardActionResult> RemoveAsync(FormValues form, CancellationToken cancellation)
    {
        var (ids, now, accepted) = (GetIds(form), form["now"] == "yes", form.GetAll("accept-loss"));
        // Other copies may have gone, or a model been withdrawn, since the choice was shown.
        foreach (var id in ids)
            if (UnshareConsent.FindObjection(await PreviewAsync(id, now, cancellation), GetConsent(id)) is { } loss)
                return DashboardActionResult.Show(await RenderChoiceAsync(ids, cancellation) with { Problem = loss });
        var (done, error) = await ModelBatch.RunAsync(ids, id => stopSharing.UnshareAsync(
            new UnshareRequest { Model = id, Now = now, Consent = GetConsent(id) }, cancellation));
        var withdrawal = await withdrawals.RenderCardAsync(done.ConvertAll(one => one.InfoHashV2), cancellation);
        return DashboardActionResult.Show(UnsharePage.RenderOutcome(done, withdrawal) with { Problem = error });

        DeletionConsent? GetConsent(string id)
        {
            var acceptsLoss = accepted.Contains(id) || (ids.Count == 1 && accepted is ["yes"]);
            return now || acceptsLoss ? new() { LastCopy = acceptsLoss } : null;
        }
    }

    /// <summary>Deletes the decline rule that removing a model added, so that this node may fetch it again.</summary>
    private async Task<DashboardActionResult> AllowAsync(FormValues form, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var entry = (await lookup.FindEntriesAsync(GetIds(form)[0], cancellation))[0];
        if (stopSharing.FindRule(entry) is { } rule)
            await rules.AcceptAsync(new AcceptRequest { Number = (uint)rule }, cancellation);
        return DashboardActionResult.Redirect(
            snapshot?.View?.Find(entry.ModelId) is null ? "/models" : $"/models/{entry.ModelId}");
    }

    private async Task<DashboardPage> RenderChoiceAsync(List<string> ids, CancellationToken cancellation)
    {
        var previews = new List<UnsharePreviews>();
        foreach (var id in ids)
            previews.Add(new UnsharePreviews(
                await PreviewAsync(id, now: false, cancellation), await PreviewAsync(id, now: true, cancellation)));
        return UnsharePage.RenderChoice(previews, await withdrawals.RenderCardAsync(ids, cancellation));
    }

    private Task<UnshareReply> PreviewAsync(string id, bool now, CancellationToken cancellation) =>
        stopSharing.UnshareAsync(new UnshareRequest { Model = id, Now = now, Preview = true }, cancellation);

    // A name could come to mean another revision between the page and the click.
    private static List<string> GetIds(FormValues form)
    {
        var ids = form.GetAll("model");
        if (ids.Count == 0) throw new CommandException(ErrorCode.BadModel, "no model is selected: tick at least one");
        return ids.Find(id => !Hash256.TryParseHex(id, out _)) is not { } bad ? ids
            : throw new CommandException(ErrorCode.BadModel, $"'{bad}' is not a model's info-hash: reload the page");
    }
}
