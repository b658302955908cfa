using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Models;
using WeightSwarm.Control.Networks;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Offers and handles the buttons that withdraw models or commits from the catalogue.</summary>
internal sealed class WithdrawalActions(WithdrawHandler withdrawals, NetworkCommandHandler network, NodeStore store)
    : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapAction("review-withdrawal", ReviewAsync);
        app.MapAction("withdraw", WithdrawAsync);
    }

    /// <summary>Renders the buttons for a model's page; empty if this node may not withdraw the model.</summary>
    public async Task<Html> RenderCardAsync(ModelCommit shown, CancellationToken cancellation)
    {
        var offersCommit = shown.IsAttached && await withdrawals.CanWithdrawAsync(shown.ExactName, cancellation);
        return WithdrawalPage.RenderCard(
            await SelectAsync([$"{shown.ModelId}"], cancellation), offersCommit ? shown.ExactName : null);
    }

    /// <summary>Renders one button for those of the models that this node may withdraw.</summary>
    public async Task<Html> RenderCardAsync(List<string> ids, CancellationToken cancellation) =>
        WithdrawalPage.RenderCard(await SelectAsync(ids, cancellation));

    private async Task<List<string>> SelectAsync(List<string> ids, CancellationToken cancellation)
    {
        List<string> allowed = [];
        foreach (var id in ids)
            if (await withdrawals.CanWithdrawAsync(id, cancellation)) allowed.Add(id);
        return allowed;
    }

    private async Task<DashboardActionResult> ReviewAsync(FormValues form, CancellationToken cancellation)
    {
        var (previews, exactNames) = (new List<WithdrawReply>(), new List<string>());
        foreach (var subject in ConfirmationPage.RequireSubjects(form))
        {
            var preview = await withdrawals.PreviewAsync(subject, cancellation);
            previews.Add(preview);
            // A name could come to mean another revision between the page and the click.
            exactNames.Add(preview.OnlyCommit ? subject : preview.InfoHashV2);
        }
        return DashboardActionResult.Show(WithdrawalPage.RenderPreview(previews, exactNames));
    }

    private async Task<DashboardActionResult> WithdrawAsync(FormValues form, CancellationToken cancellation)
    {
        var (done, error) = await ModelBatch.RunAsync(
            ConfirmationPage.RequireSubjects(form),
            id => withdrawals.WithdrawAsync(new() { Model = id }, cancellation));
        var isFounder = await network.GetInfoAsync(cancellation) is { Founder: true };
        var outcome = WithdrawalPage.RenderOutcome(done, isFounder, IsHere);
        return DashboardActionResult.Show(outcome with { Problem = error });
    }

    private bool IsHere(string id) => Hash256.TryParseHex(id, out var model) && store.Entries.Get(model) is not null;
}
