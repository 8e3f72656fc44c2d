-- Sched's transactional outbox, for PostgreSQL 13 or later. Run it in one transaction. It can be run again.
DO $install$
BEGIN
    PERFORM pg_advisory_xact_lock(hashtext('sched_outbox'));
    IF to_regclass('sched_outbox') IS NULL THEN
        {tables}
    END IF;
    IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass('sched_outbox') AND attname = 'created_at') THEN
        ALTER TABLE sched_outbox ADD COLUMN created_at TIMESTAMPTZ NOT NULL DEFAULT clock_timestamp();
    END IF;
END
$install$;

-- Internal: returns a text field that must have 1 to {max_name} characters.
CREATE OR REPLACE FUNCTION sched_outbox_name(field text, value jsonb) RETURNS text
LANGUAGE plpgsql IMMUTABLE AS $function$
BEGIN
    IF jsonb_typeof(value) = 'string' AND length(value #>> '{}') BETWEEN 1 AND {max_name} THEN
        RETURN value #>> '{}';
    END IF;
    RAISE invalid_parameter_value USING MESSAGE = format(
        'Sched: %s is %s, but must be a string of 1 to {max_name} characters.',
        field, COALESCE(left(value::text, 200), 'missing'));
END
$function$;

-- Internal: returns the hash that identifies a key.
CREATE OR REPLACE FUNCTION sched_outbox_hash(VARIADIC parts text[]) RETURNS text
LANGUAGE plpgsql STABLE AS $function$
BEGIN
    RETURN (
        SELECT encode(sha256(string_agg(convert_to(part, 'UTF8'), decode('00', 'hex') ORDER BY number)), 'hex')
        FROM unnest(parts) WITH ORDINALITY AS numbered (part, number));
END
$function$;

-- Internal: checks an operation, and returns the columns of its row. Only an operation with a key_hash gets a version.
CREATE OR REPLACE FUNCTION sched_outbox_columns(
    space text, given json,
    OUT id text, OUT operation bytea, OUT key_hash text, OUT is_cancel smallint, OUT queue text, OUT order_hash text,
    OUT unversioned_key_hash text)
LANGUAGE plpgsql SET search_path FROM CURRENT AS $function$
DECLARE
    -- PostgreSQL cannot parse a NUL character, which a payload may contain. The row keeps the JSON as it was given.
    parsed jsonb := replace(given::text, E'\\u0000', E'\\u0001')::jsonb;
    kinds text[] := ARRAY['submit', 'cancel_by_unique_key', 'put_schedule', 'delete_schedule', 'signal'];
    kind text := (SELECT min(known) FROM unnest(kinds) AS known WHERE parsed ? known);
    request jsonb := parsed -> kind;
    job jsonb := CASE kind WHEN 'put_schedule' THEN request -> 'job' WHEN 'submit' THEN request END;
    bytes bigint := COALESCE(
        length(decode(COALESCE(job ->> 'payload_base64', request ->> 'value_base64'), 'base64')),
        CASE jsonb_typeof(job -> 'payload') WHEN 'string' THEN length(convert_to(job ->> 'payload', 'UTF8')) END);
    subject text;
BEGIN
    IF jsonb_typeof(request) IS DISTINCT FROM 'object' OR parsed - kind - 'declare_ordering' <> '{}' THEN
        RAISE invalid_parameter_value USING MESSAGE = format(
            'Sched: an operation must be an object with one of these objects: %s.', array_to_string(kinds, ', '));
    ELSIF request ?| ARRAY['version', 'versions'] OR request #> '{unique,version}' IS NOT NULL THEN
        RAISE invalid_parameter_value USING MESSAGE = 'Sched: the outbox assigns the versions. Remove the version.';
    ELSIF request ?| ARRAY['etag', 'update_mask'] THEN
        RAISE invalid_parameter_value USING MESSAGE =
            'Sched: the outbox replaces whole schedules. Remove etag and update_mask, or put the schedule directly.';
    ELSIF job ? 'batch' THEN
        RAISE invalid_parameter_value USING MESSAGE =
            'Sched: the outbox cannot add a job to a batch, which may be done by then. Submit the job directly.';
    ELSIF bytes > {max_payload} THEN
        RAISE invalid_parameter_value USING MESSAGE = format(
            'Sched: the payload has %s bytes; the maximum is {max_payload}. Store the data elsewhere.', bytes);
    END IF;

    -- This decides which later operations supersede the row. The values are those of OutboxEffect.
    is_cancel := CASE
        WHEN kind = 'delete_schedule' AND request ->> 'cancel_running' = 'true' THEN 3
        WHEN kind IN ('cancel_by_unique_key', 'delete_schedule') THEN 1
        WHEN kind = 'put_schedule' THEN 2
        ELSE 0 END;
    IF kind = 'submit' THEN
        PERFORM sched_outbox_name('type', request -> 'type');
        id := sched_outbox_name('id', request -> 'id');
        queue := sched_outbox_name('queue', to_jsonb(COALESCE(NULLIF(request ->> 'queue', ''), 'default')));
        IF request ->> 'key' <> '' THEN
            order_hash := sched_outbox_hash(space, 'order', queue, sched_outbox_name('key', request -> 'key'));
        END IF;
        IF request #>> '{unique,on_conflict}' ~* '(latest|replace)$' THEN
            key_hash := sched_outbox_hash(space, 'job', sched_outbox_name('unique.key', request #> '{unique,key}'));
        ELSIF request #>> '{unique,key}' <> '' THEN
            unversioned_key_hash := sched_outbox_hash(
                space, 'unversioned-job', sched_outbox_name('unique.key', request #> '{unique,key}'));
        END IF;
    ELSIF kind = 'cancel_by_unique_key' THEN
        subject := sched_outbox_name('unique_key', request -> 'unique_key');
        key_hash := sched_outbox_hash(space, 'job', subject);
    ELSIF kind = 'put_schedule' THEN
        subject := sched_outbox_name('name', request -> 'name');
        key_hash := sched_outbox_hash(space, 'schedule', subject);
    ELSIF kind = 'delete_schedule' THEN
        subject := sched_outbox_name('the only item of names', CASE
            WHEN request #> '{names,1}' IS NULL THEN COALESCE(request #> '{names,0}', request -> 'names')
            ELSE request -> 'names' END);
        key_hash := sched_outbox_hash(space, 'schedule', subject);
    ELSE
        subject := sched_outbox_name('id', request -> 'id');
        order_hash := sched_outbox_hash(
            space, 'signal', concat(subject, E'\n', sched_outbox_name('name', request -> 'name')));
    END IF;

    id := COALESCE(id, concat_ws(' ', replace(kind, '_', '-'), subject, gen_random_uuid()));
    operation := convert_to(format(
        ' {"time":"%s","operation":%s}',
        to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'), given), 'UTF8');
END
$function$;

-- Internal: describes a row that no relay takes. now() is the start of the transaction, so its own rows are never late.
CREATE OR REPLACE FUNCTION sched_outbox_warning(space text) RETURNS text
LANGUAGE plpgsql SET search_path FROM CURRENT AS $function$
BEGIN
    RETURN COALESCE(
        (SELECT format(
            'The outbox row %L has waited for %s s. Check that "schedctl outbox relay" runs for the namespace %L, '
            'and read its log.', id, round(EXTRACT(EPOCH FROM now() - created_at)), space)
        FROM (
            SELECT id, created_at FROM sched_outbox WHERE namespace = space AND rejected IS NULL AND blocked_by IS NULL
            ORDER BY position LIMIT 1) AS oldest
        WHERE created_at < now() - INTERVAL '{max_wait_seconds} seconds'),
        (SELECT format('The cluster rejected the outbox row %L, which stays in the table sched_outbox. %s', id, rejected)
        FROM sched_outbox WHERE namespace = space AND rejected IS NOT NULL LIMIT 1));
END
$function$;

-- Adds an operation, or an array of them, to the caller's transaction. With check_relay, it returns a warning if a row
-- is late or was rejected. Otherwise it returns NULL.
CREATE OR REPLACE FUNCTION sched_outbox_add(
    operations json, namespace text DEFAULT 'default', check_relay boolean DEFAULT false) RETURNS text
LANGUAGE plpgsql SET search_path FROM CURRENT AS $function$
#variable_conflict use_column
DECLARE
    space text := sched_outbox_name('namespace', to_jsonb(sched_outbox_add.namespace));
    list json := CASE json_typeof(operations) WHEN 'array' THEN operations ELSE json_build_array(operations) END;
    added record;
    raised bigint;
BEGIN
    -- The rows are inserted in the given order, which an ordered queue keeps. So several keys are locked beforehand, in
    -- the same order in all transactions, which prevents deadlocks.
    IF json_array_length(list) > 1 THEN
        FOR added IN
            SELECT DISTINCT key_hash COLLATE "C" AS key_hash
            FROM json_array_elements(list) AS given, sched_outbox_columns(space, given)
            WHERE key_hash IS NOT NULL ORDER BY 1
        LOOP
            {lock_key};
        END LOOP;
    END IF;

    FOR added IN SELECT columns.* FROM json_array_elements(list) AS given, sched_outbox_columns(space, given) AS columns
    LOOP
        raised := 0;
        IF added.key_hash IS NOT NULL THEN
            {raise_version}
            {remove_older}
            SELECT version INTO raised FROM sched_outbox_versions WHERE key_hash = added.key_hash;
        END IF;
        INSERT INTO sched_outbox (namespace, id, operation, key_hash, version, is_cancel, queue, order_hash)
        VALUES (
            space, added.id, added.operation, COALESCE(added.key_hash, added.unversioned_key_hash), raised,
            added.is_cancel, added.queue, added.order_hash);
    END LOOP;

    RETURN CASE WHEN check_relay THEN sched_outbox_warning(space) END;
END
$function$;
