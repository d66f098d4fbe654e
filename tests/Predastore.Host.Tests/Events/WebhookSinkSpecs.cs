using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Host.Features.Events;
using Predastore.Http.Admin.Events;
using Predastore.Shards.Crypto;
using Xunit;

namespace Predastore.Host.Tests.Events;

public sealed class WebhookSinkSpecs
{
    [Theory]
    [InlineData("a key", "a key")]
    [InlineData("YSBrZXk=", "YSBrZXk=")]
    [InlineData("whsec_YSBrZXk=", "whsec_YSBrZXk=", "a key")]
    [InlineData("whsec_YSBrZXk", "whsec_YSBrZXk", "a key")]
    [InlineData("whsec_no Base64!", "whsec_no Base64!")]
    [InlineData("whsec_", "whsec_")]
    public async Task Request_should_be_signed_with_the_text_of_the_key_and_with_what_it_encodes(
        string key, params string[] signers)
    {
        (string signed, string header) = ("", "");
        await using SmallServer receiver = await SmallServer.StartAsync((http, body) =>
        {
            IHeaderDictionary headers = http.Request.Headers;
            signed = $"{headers["webhook-id"]}.{headers["webhook-timestamp"]}.{Encoding.UTF8.GetString(body)}";
            header = $"{headers["webhook-signature"]}";
            return Task.CompletedTask;
        });
        var masters = new MasterKeys(new MasterKey(new byte[MasterKey.SizeBytes]));
        TargetRow target = TargetRows.Read(new EventTarget("hook", "webhook", receiver.Url) { SigningKey = key }, masters);
        await using IEventSink sink = await TargetAccess.Opener(masters)(target, default);
        await sink.SendAsync(new EventMessage("id", "b/k", "{}"u8.ToArray()), default);

        Assert.Equal(signers.Select(Signature), header.Split(' '));

        string Signature(string signer)
            => "v1," + Convert.ToBase64String(
                HMACSHA256.HashData(Encoding.UTF8.GetBytes(signer), Encoding.UTF8.GetBytes(signed)));
    }
}
