using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for API tokens: at most two tokens share a name, and every secret is unique. A token keeps only its ten newest
/// logins, which are revoked along with it.
/// </summary>
internal sealed class TokenRules
{
    private readonly Dictionary<string, (long Number, string Name, long? Opener)> _byHash = [];
    private readonly HashSet<string> _settings = [];
    private long _last;

    public void Check(Command command, Result result)
    {
        if (command is RevokeTokens revoke)
        {
            Check(revoke, result);
        }
        else if (command is PutSetting put)
        {
            Check(put, result);
        }
        else
        {
            Check((CreateToken)command, result);
        }
    }

    /// <summary>Deleting a namespace revokes its tokens.</summary>
    public void Note(Command command, Result result)
    {
        if (command is DeleteNamespace delete && result.Code == ResultCode.Done)
        {
            End(delete.Tokens);
            _ = delete.Setting is { } put && (put.Value.IsEmpty ? _settings.Remove(put.Name) : _settings.Add(put.Name));
        }
    }

    private void Check(CreateToken create, Result result)
    {
        var hash = Convert.ToHexString(create.Hash.Span);
        if (create.Name.Length is 0 or > 128 || create.Hash.Length != 32 || create.Grants.Length > 16_384)
        {
            Expect.Code(result, ResultCode.OutOfBounds);
        }
        else if (_byHash.TryGetValue(hash, out var known))
        {
            Expect.Code(result, ResultCode.Duplicate);
            Expect.Number(result.ReturnValue, known.Number, "The known token");
        }
        else if (create.OpenedBy > 0 && _byHash.Values.All(token => token.Number != create.OpenedBy))
        {
            Expect.Code(result, ResultCode.TokenNotFound);
        }
        else if (create.OpenedBy is null
            && _byHash.Values.Count(token => token.Name == create.Name && token.Opener is null) == 2)
        {
            Expect.Code(result, ResultCode.TooManyTokens);
        }
        else
        {
            Expect.Code(result, ResultCode.Done);
            Expect.Number(result.ReturnValue, ++_last, "The new token");
            _byHash.Add(hash, (_last, create.Name, create.OpenedBy));
            foreach (var old in _byHash.Where(token => create.OpenedBy is not null && token.Value.Opener is not null
                && token.Value.Name == create.Name).OrderByDescending(static token => token.Value.Number).Skip(10))
            {
                _byHash.Remove(old.Key);
            }
        }
    }

    private void Check(PutSetting put, Result result)
    {
        if (put.Name.Length is 0 or > 128 || put.Value.Length > 16_384
            || (_settings.Count == 200 && !put.Value.IsEmpty && !_settings.Contains(put.Name)))
        {
            Expect.Code(result, ResultCode.OutOfBounds);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        _ = put.Value.IsEmpty ? _settings.Remove(put.Name) : _settings.Add(put.Name);
    }

    private void Check(RevokeTokens revoke, Result result)
    {
        long[] named = [.. _byHash.Values.Where(token => token.Name == revoke.Name
            && (revoke.Number == 0 || revoke.Number == token.Number)).Select(static token => token.Number)];
        var revoked = End(named);
        Expect.Code(result, revoked == 0 ? ResultCode.TokenNotFound : ResultCode.Done);
        Expect.Number(result.ReturnValue, revoked, "The number of revoked tokens");
    }

    private int End(long[] numbers)
    {
        var revoked = _byHash.Where(token => numbers.Contains(token.Value.Number)
            || numbers.Contains(token.Value.Opener ?? -1)).Select(static token => token.Key).ToList();
        revoked.ForEach(hash => _byHash.Remove(hash));
        return revoked.Count;
    }
}
