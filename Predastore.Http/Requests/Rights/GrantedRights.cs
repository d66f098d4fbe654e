using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Requests.Rights;

/// <summary>
/// What a request of a stored key was allowed. A body can take hours, so its commands run in a <see cref="CallerScope"/>, and
/// none commits after the key or one of these permissions has been taken away. That costs no read unless an identity has changed.
/// </summary>
internal sealed class GrantedRights(S3Request request, AccessKey key)
{
    /// <summary>A forced deletion decides for each version. Beyond this, any change of the caller's policies ends it.</summary>
    private const int AllowedMax = 4096;

    private readonly List<(Subject On, string Action)> _allowed = [];

    public void Add(Subject on, string action)
    {
        if (_allowed.Count < AllowedMax)
            _allowed.Add((on, action));
    }

    /// <summary>Proposes the commands of a write.</summary>
    /// <exception cref="S3Exception">AccessDenied, and the write was not applied.</exception>
    public async Task<CommandResult> CommitAsync(Func<Task<CommandResult>> write)
    {
        using CallerScope scope = CallerScope.Begin(key.ReadAt, ConfirmAsync);
        CommandResult result = await write();
        if (result.Code != ResultCode.ResultIdentitiesChanged)
            return result;
        request.Denials.Write(request.RequestId, $"{key.Principal.Title} lost their key or a permission while the request ran.");
        throw new S3Exception(S3Error.AccessDenied);
    }

    // The proposer must get an outcome for its write ID, so this is not cancelled, and throws only what it retries.
    private async Task<ulong?> ConfirmAsync()
    {
        try
        {
            AccessKey? now = await request.Gate.Identities.ReadAgainAsync(key, CancellationToken.None);
            if (now is null || now.Secret != key.Secret)
                return null;

            // With unchanged policies nothing is decided again, because a condition on the time may no longer hold.
            if (now.Principal.HasSameRightsAs(key.Principal))
                return now.ReadAt;
            request.Auth = request.Auth with { Key = now };
            return _allowed.Count < AllowedMax && _allowed.TrueForAll(one => Access.Holds(request, one.On, one.Action))
                ? now.ReadAt
                : null;
        }
        catch (Exception error) when (error is S3Exception or KeyUnwrapException)
        {
            return null;
        }
    }
}
