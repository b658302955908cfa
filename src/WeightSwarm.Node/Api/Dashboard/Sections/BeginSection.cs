using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>How a new node begins, while it has no network.</summary>
internal static class BeginSection
{
    /// <param name="donations">Every folder that is given already.</param>
    /// <param name="change">What the reader may do.</param>
    public static Html Of(IReadOnlyCollection<DonationInfo> donations, Change change) => Html.Of($"""
        <section class="begin" aria-label="How to begin">
        <ol class="cards">
        <li class="card"><h2>1. Join a network</h2>
        <p>Somebody who is in one sends you an invite.</p>
        {change.Form("join", "Join", "weightswarm network join INVITE", Change.Field("invite", "The invite"))}
        <details id="create"><summary>Or begin one of your own</summary>
        {change.Form("create", "Begin a network", "weightswarm network create NAME", Change.Field("name", "Its name"))}
        </details></li>
        <li class="card"><h2>2. Give some disk space</h2>
        <p>The others keep copies in it. You take it back whenever you like.</p>
        {(donations.Count == 0
            ? change.Form(
                "donate", "Give it", "weightswarm donate 500GB", Change.Field("size", "How much", "", "500 GB"))
            : Html.Of($"""
                <p class="done">You give {ByteSize.Format((ulong)donations.Sum(d => (long)d.QuotaBytes))}.</p>
                """))}
        </li>
        <li class="card"><h2>3. Keep a model</h2>
        <p>Any openly released model, from its hub or from a folder of yours.</p>
        {Commands.Line("weightswarm add ORG/MODEL")}
        </li>
        </ol>
        </section>
        """);
}
