using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Server;
using static Predastore.Testing.ByteFuzz;

namespace Predastore.Host.Tests.Fuzz;

/// <summary>What a host reads before it has authenticated anybody.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public Task Host_list_should_name_valid_hosts_or_be_refused() => FuzzAsync([.. "http://host{1...3}:9000/d{1...2}"u8], bytes =>
    {
        HostList? list = null;
        Assert.True(Record.Exception(() => list = HostList.Parse([Encoding.UTF8.GetString(bytes)])) is null or StartupException);
        Assert.All(list?.Hosts ?? [], host => Assert.True(HostAddress.IsValid(host)));
        return Task.FromResult(list is not null);
    });

    [Fact]
    public Task Join_token_should_be_exact_or_refused()
        => FuzzAsync(Encoding.UTF8.GetBytes($"s3d1-1800000000-{1:x16}.{2:x64}.{3:x32}"), bytes =>
        {
            string text = Encoding.UTF8.GetString(bytes);
            JoinToken? token = JoinToken.TryParse(text);
            Assert.True(token is null || (token.Text == text.Trim() && token.Expires.Year >= 1970));
            return Task.FromResult(token is not null);
        });

    [Fact]
    public Task Handshake_frame_should_have_a_message_or_be_a_fault_of_the_peer()
        => FuzzAsync([0, 0, 0, 31, .. """{"scram":"p=x,,n=member,r=abc"}"""u8], async bytes =>
        {
            using var stream = new MemoryStream(bytes);
            Exception? error = await Record.ExceptionAsync(
                async () => Scram.Attribute(
                    (await PeerFrames.ReadAsync(stream, FormationJson.Default.Handshake, default)).Scram, 'n'));
            Assert.True(error is null || PeerFrames.IsPeerFault(error), error?.ToString());
            return error is null;
        });
}
