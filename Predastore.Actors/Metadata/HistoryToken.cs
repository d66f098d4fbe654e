namespace Predastore.Actors.Metadata;

/// <content>How the token of a source relates to the one that its target holds.</content>
public sealed partial class HistoryToken
{
    private ulong ConfirmedNumber => Confirmed || Number == 0 ? Number : Number - 1;

    internal bool Matches(HistoryToken other) => (Origin, Number, Nonce) == (other.Origin, other.Number, other.Nonce);

    /// <summary>True if a target that holds <paramref name="held"/> advances to this token.</summary>
    internal bool Replaces(HistoryToken held) => Number > held.Number && (Number - 1 > held.Number || Previous == held.Nonce);

    /// <summary>True if the target lacks a token that it has confirmed, and has not been restored since.</summary>
    internal bool ProvesTargetBehind(HistoryToken held, uint targetOrigin)
        => TargetOrigin == targetOrigin && held.Number < ConfirmedNumber;

    /// <summary>
    /// True if the target holds a token that this source never made. Read this token after the response, because another node
    /// of the source may have advanced meanwhile.
    /// </summary>
    internal bool ProvesSourceForked(HistoryToken held) => Origin == held.Origin && !Matches(held) && !Replaces(held);
}
