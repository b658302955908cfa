using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Networks;

/// <summary>The buttons that offer local or withdrawn models to the catalogue, and their handler.</summary>
internal sealed class OfferActions(OfferHandler offers) : IHttpRouteProvider
{
    private const int MaxShown = 100, RevisionLength = 12;

    public void Map(WebApplication app) => app.MapAction("offer", OfferAsync);

    /// <summary>Lists the local models that have not been offered; empty if there are none.</summary>
    public async Task<Html> RenderCardAsync(NetworkInfo network, CancellationToken cancellation)
    {
        var models = (await offers.OfferAsync(new OfferSelection(), cancellation)).Models.Where(CanAsk).ToList();
        return models.Count == 0 ? Html.None : Html.Card("offers", "Offer your models", "", $"""
            <p>The catalogue lacks {Plural.Format(models.Count, "model")} that this node holds.
            {NetworkChangeMessages.DescribeAudience(network)}</p>
            <ul class="jobs">{Html.Each(models.Take(MaxShown), Render)}</ul>
            """);
    }

    private static bool CanAsk(OfferInfo model) => model.GetState() == OfferState.NotOffered && model.SlicesHeld > 0;

    private static Html Render(OfferInfo model) => Html.Of($"""
        <li class="job" data-key="{model.InfoHashV2}"><bdi>{model.GetLabel()}</bdi>
        <p class="small">{ByteSize.Format(model.Bytes)} ·
        {model.Revision[..Math.Min(model.Revision.Length, RevisionLength)]}</p>
        {DashboardActionControls.Owner.Form("offer", "Offer it", command: "", Html.Of($"""
            {DashboardActionControls.Hidden(RemedyMarkup.SubjectField, model.InfoHashV2)}
            {(model.Restriction.Length == 0 ? Html.None : Html.Of($"""
                <label class="choice"><input type="checkbox" name="publish" required>
                Publish it, although it was {model.Restriction}</label>
                """))}
            """))}</li>
        """);

    private async Task<DashboardActionResult> OfferAsync(FormValues form, CancellationToken cancellation)
    {
        var subjects = ConfirmationPage.RequireSubjects(form);
        var restricted = (await offers.OfferAsync(new OfferSelection(), cancellation)).Models
            .FirstOrDefault(model => model.Restriction.Length > 0 && subjects.Contains(model.InfoHashV2));
        if (restricted is not null && !form.Has("publish"))
            throw new CommandException(
                ErrorCode.NotConfirmed,
                $"nothing was offered, because {restricted.Name} was {restricted.Restriction}: confirm that on the " +
                "Network page");
        var reply = await offers.OfferAsync(new OfferSelection { Models = { subjects } }, cancellation);
        return DashboardActionResult.Redirect(reply.Models.Any(CanAsk) ? "/network#offers" : "/");
    }
}
