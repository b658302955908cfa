using WeightSwarm.Core.Content.Models;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Names the models in replies, as <see cref="ModelLabels.Format"/> does.</summary>
public static class ReplyLabels
{
    /// <summary>Returns NAME[@REVISION][:SELECTION].</summary>
    public static string GetLabel(this ModelInfo model, string revision = "") =>
        ModelLabels.Format(model.Name, model.Selection, revision);

    /// <inheritdoc cref="GetLabel(ModelInfo, string)"/>
    public static string GetLabel(this UnshareReply model, string revision = "") =>
        ModelLabels.Format(model.Name, model.Selection, revision);

    /// <inheritdoc cref="GetLabel(ModelInfo, string)"/>
    public static string GetLabel(this WithdrawReply model, string revision = "") =>
        ModelLabels.Format(model.Name, model.Selection, revision);

    /// <summary>Returns NAME[:SELECTION].</summary>
    public static string GetLabel(this FetchInfo model) => ModelLabels.Format(model.Name, model.Selection);

    /// <inheritdoc cref="GetLabel(FetchInfo)"/>
    public static string GetLabel(this ProposalInfo model) => ModelLabels.Format(model.Name, model.Selection);

    /// <inheritdoc cref="GetLabel(FetchInfo)"/>
    public static string GetLabel(this OfferInfo model) => ModelLabels.Format(model.Name, model.Selection);

    /// <inheritdoc cref="GetLabel(FetchInfo)"/>
    public static string GetLabel(this WhatIfModel model) => ModelLabels.Format(model.Name, model.Selection);
}
