namespace Predastore.Actors.Metadata;

/// <content>How the token of a source relates to the one that its target holds.</content>
public sealed partial class HistoryToken
{
    /// <summary>The most nonces, and so the most unconfirmed tokens, of a <see cref="TokenWindow"/>.</summary>
    internal const int WindowMax = 64;

    internal ulong ConfirmedNumber => Confirmed ? Number : BaseNumber;

    // The last token before this one that the target has confirmed.
    private ulong BaseNumber => Number - Math.Min(Number, 1ul + (Window?.Unconfirmed ?? 0));

    internal bool Matches(HistoryToken other) => (Origin, Number, Nonce) == (other.Origin, other.Number, other.Nonce);

    /// <summary>True if <paramref name="other"/> is this token, or one before it in its window.</summary>
    internal bool Includes(HistoryToken other)
        => Matches(other) || (Window is not null && Origin == other.Origin && Follows(other));

    /// <summary>True if a target that holds <paramref name="held"/> advances to this token.</summary>
    internal bool Replaces(HistoryToken held) => BaseNumber > held.Number || Follows(held);

    /// <summary>True if the target lacks a token that it has confirmed, and has not been restored since.</summary>
    internal bool ProvesTargetBehind(HistoryToken held, uint targetOrigin)
        => TargetOrigin == targetOrigin && held.Number < ConfirmedNumber;

    /// <summary>
    /// True if the target holds a token that this source never made. Read this token after the response, because another node
    /// of the source may have advanced meanwhile.
    /// </summary>
    internal bool ProvesSourceForked(HistoryToken held) => Origin == held.Origin && !Matches(held) && !Replaces(held);

    /// <summary>Turns this token into the next one.</summary>
    internal void Advance(ulong nonce)
    {
        if (Window is { } window)
        {
            Window = new TokenWindow { Unconfirmed = (uint)(Number - ConfirmedNumber) };
            Window.Earlier.AddRange(window.Earlier.Prepend(Previous).Take(WindowMax));
        }

        (Number, Previous, Nonce, Confirmed) = (Number + 1, Nonce, nonce, false);
    }

    /// <summary>Records that the target has confirmed the tokens up to a number.</summary>
    internal void ConfirmUpTo(ulong number)
    {
        if (number <= ConfirmedNumber)
            return;
        Confirmed = number >= Number;
        Window?.Unconfirmed = Confirmed ? 0 : (uint)(Number - number - 1);
    }

    private bool Follows(HistoryToken other)
    {
        if (other.Number >= Number)
            return false;
        ulong between = Number - other.Number - 1;
        return between == 0
            ? Previous == other.Nonce
            : Window is { Earlier: var earlier } && between <= (ulong)earlier.Count && earlier[(int)between - 1] == other.Nonce;
    }
}
