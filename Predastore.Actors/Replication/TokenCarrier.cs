using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>
/// The rollback check of one delivery. Its first request, which is an offer, carries the token, so the check costs no round trip.
/// If the target does not accept the token, an exchange comes first. No other request may run beside the first.
/// </summary>
internal sealed class TokenCarrier(HistorySource history, ReplicationView view)
{
    private Task<bool> _confirmation = Task.FromResult(true);
    private bool _isChecked;

    public async Task<ReplicationResponse> CallAsync(
        ReplicationRequest request, Func<ReplicationRequest, Task<ReplicationResponse>> send, CancellationToken cancel)
    {
        ReplicationResponse? response = null;
        try
        {
            if (!_isChecked && await history.TokenToCarryAsync(view, cancel).ConfigureAwait(false) is { } row)
                (response, _confirmation) = await history.CarryAsync(request.Offer, row, send).ConfigureAwait(false);
            if (!_isChecked && response is null)
                await history.BeforeSendingAsync(view.Head, cancel).ConfigureAwait(false);
        }
        catch (StoreException error)
        {
            // The delivery would take it for an unreadable version.
            throw new ReplicationException(
                ReplicationFaultKind.Unreachable, $"The source cannot record its replication history: {error.Message}", error);
        }

        _isChecked = true;
        return response ?? await send(request).ConfigureAwait(false);
    }

    /// <inheritdoc cref="HistorySource.AfterDeliveryAsync"/>
    public async Task AfterDeliveryAsync(CancellationToken cancel)
    {
        // While the token is unconfirmed, a target that has lost it with the batch would accept the further one.
        if (!await _confirmation.ConfigureAwait(false))
            throw new StoreException(StoreFailure.Unavailable, "the confirmation of a history token was not recorded");
        await history.AfterDeliveryAsync(view, cancel).ConfigureAwait(false);
    }
}
