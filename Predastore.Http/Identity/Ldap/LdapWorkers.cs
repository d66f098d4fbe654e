using System.Threading.RateLimiting;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Identity.Ldap;

/// <summary>
/// Runs the blocking calls of libldap on a bounded number of threads outside the thread pool, so that a slow directory delays no
/// S3 request. Anybody can try to sign in, so sign-ins cannot take the threads of the sync.
/// </summary>
internal sealed class LdapWorkers(ConcurrencyLimiter threads)
{
    public static readonly LdapWorkers SignIns = new(new(new() { PermitLimit = 8, QueueLimit = 512 }));
    public static readonly LdapWorkers Administration = new(new(new() { PermitLimit = 4, QueueLimit = 64 }));

    /// <summary>Connects, binds as the lookup account and runs the work. <c>passed</c> gets each completed step.</summary>
    /// <exception cref="LdapStepException">A step failed.</exception>
    public async Task<T> RunAsync<T>(
        IdentityRow provider, MasterKeys masters, Func<LdapDirectory, T> work, CancellationToken cancel,
        Action<string>? passed = null)
    {
        using RateLimitLease? thread = await AcquireAsync(cancel);
        if (thread is not { IsAcquired: true })
            throw new LdapStepException("queue", "too many requests are waiting for the directory");
        const TaskCreationOptions OwnThread =
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
        return await Task.Factory.StartNew(Run, cancel, OwnThread, TaskScheduler.Default);

        T Run()
        {
            using var session = new LdapSession(provider, LdapProvider.PasswordOf(provider, masters), passed, cancel);
            session.Open();
            return work(new LdapDirectory(session, provider.Ldap));
        }
    }

    private async Task<RateLimitLease?> AcquireAsync(CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(LdapSession.StepTimeout);
        try
        {
            return await threads.AcquireAsync(1, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }
}
