# Generated: see README.md. Never edit this file.
source:
  tables:
    labels: "16397"
    orders: "16391"
  dump: |
    SET default_transaction_read_only = off;

    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;

    CREATE ROLE boss;
    ALTER ROLE boss WITH NOSUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION NOBYPASSRLS;
    CREATE ROLE guest;
    ALTER ROLE guest WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
    CREATE ROLE operator;
    ALTER ROLE operator WITH SUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:tbFwp7Pp0cGqMtCNuWKB8w==$a7/nh8BIfqCyix8x9tbmhjMENawfuXq+mRtq+RSs2tU=:N2DRrRSL/H/4rWl5UZC3zfB1eu0A//UVlubA4kQrhU0=';
    CREATE ROLE postgres;
    ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS;

    GRANT guest TO boss GRANTED BY postgres;
    GRANT pg_monitor TO boss GRANTED BY postgres;
    GRANT pg_signal_backend TO boss GRANTED BY postgres;






    \connect template1

    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    \connect postgres

    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    CREATE DATABASE quorate_move WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


    ALTER DATABASE quorate_move OWNER TO operator;

    \connect quorate_move
    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    CREATE SCHEMA quorate_move;


    ALTER SCHEMA quorate_move OWNER TO operator;

    SET default_tablespace = '';

    SET default_table_access_method = heap;

    CREATE TABLE quorate_move.brought (
        what text NOT NULL,
        statements text NOT NULL
    );


    ALTER TABLE quorate_move.brought OWNER TO operator;

    CREATE TABLE quorate_move.clients (
        one boolean DEFAULT true NOT NULL,
        attempt text,
        until timestamp with time zone NOT NULL,
        said text,
        CONSTRAINT clients_one_check CHECK (one)
    );


    ALTER TABLE quorate_move.clients OWNER TO operator;

    CREATE TABLE quorate_move.databases (
        name text NOT NULL,
        id text NOT NULL,
        connection_limit integer NOT NULL,
        read_only text
    );


    ALTER TABLE quorate_move.databases OWNER TO operator;

    CREATE TABLE quorate_move.definitions (
        database text NOT NULL,
        state text NOT NULL
    );


    ALTER TABLE quorate_move.definitions OWNER TO operator;

    CREATE TABLE quorate_move.door (
        one boolean DEFAULT true NOT NULL,
        state text NOT NULL,
        turn integer NOT NULL,
        attempt text,
        since timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
        leader text,
        began text,
        other text NOT NULL,
        converts boolean DEFAULT false NOT NULL,
        CONSTRAINT door_one_check CHECK (one)
    );


    ALTER TABLE quorate_move.door OWNER TO operator;

    CREATE TABLE quorate_move.identities (
        database text NOT NULL,
        relation oid NOT NULL,
        before text NOT NULL
    );


    ALTER TABLE quorate_move.identities OWNER TO operator;

    CREATE TABLE quorate_move.kept (
        node text NOT NULL
    );


    ALTER TABLE quorate_move.kept OWNER TO operator;

    CREATE TABLE quorate_move.served (
        one boolean DEFAULT true NOT NULL,
        since pg_lsn NOT NULL,
        CONSTRAINT served_one_check CHECK (one)
    );


    ALTER TABLE quorate_move.served OWNER TO operator;

    INSERT INTO quorate_move.databases VALUES ('shop', '16386{{target identifier}}', -1, NULL);


    INSERT INTO quorate_move.definitions VALUES ('shop', '[["schema public","13235780898065737944"],["event trigger quorate_move_changes","-6141416156162335576"],["table public.labels","-11040250771929514940"],["type public.observed","6017349859254209916"],["index public.labels_name_idx","13097706809932826494"],["index public.orders_pkey","3542534226734287140"],["index public.labels_pkey","18580282029969820084"],["function public.observe(pg_catalog.text,pg_catalog.anyelement)","9247983131327730336"],["event trigger quorate_move_drops","3651400210494898890"],["table public.orders","-18412005493589765973"]]');


    INSERT INTO quorate_move.door VALUES (true, 'follows', 1, NULL, '2027-01-08 11:21:03.714035+00', 'timeline 00000001', 'timeline 00000001', '{{target identifier}}', false);


    ALTER TABLE ONLY quorate_move.brought
        ADD CONSTRAINT brought_pkey PRIMARY KEY (what);


    ALTER TABLE ONLY quorate_move.clients
        ADD CONSTRAINT clients_pkey PRIMARY KEY (one);


    ALTER TABLE ONLY quorate_move.databases
        ADD CONSTRAINT databases_pkey PRIMARY KEY (name);


    ALTER TABLE ONLY quorate_move.definitions
        ADD CONSTRAINT definitions_pkey PRIMARY KEY (database);


    ALTER TABLE ONLY quorate_move.door
        ADD CONSTRAINT door_pkey PRIMARY KEY (one);


    ALTER TABLE ONLY quorate_move.identities
        ADD CONSTRAINT identities_pkey PRIMARY KEY (database, relation);


    ALTER TABLE ONLY quorate_move.kept
        ADD CONSTRAINT kept_pkey PRIMARY KEY (node);


    ALTER TABLE ONLY quorate_move.served
        ADD CONSTRAINT served_pkey PRIMARY KEY (one);


    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    CREATE DATABASE shop WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


    ALTER DATABASE shop OWNER TO postgres;

    \connect shop
    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    ALTER DATABASE shop CONNECTION LIMIT = 0;
    ALTER DATABASE shop SET default_transaction_read_only TO 'on';


    \connect shop
    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    CREATE SCHEMA quorate_move;


    ALTER SCHEMA quorate_move OWNER TO operator;

    CREATE FUNCTION public.observe(context text, value anyelement) RETURNS boolean
        LANGUAGE plpgsql IMMUTABLE
        SET search_path TO 'pg_catalog'
        AS $$ begin raise log '% ran as %', context, current_user; return true; end $$;


    ALTER FUNCTION public.observe(context text, value anyelement) OWNER TO guest;

    CREATE DOMAIN public.observed AS integer
    	CONSTRAINT observed_check CHECK (public.observe('domain'::text, VALUE));


    ALTER DOMAIN public.observed OWNER TO guest;

    CREATE FUNCTION quorate_move.family(oid[]) RETURNS TABLE(id oid, depth integer)
        LANGUAGE sql STABLE ROWS 5
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $_$
        with recursive below(id, depth) as (
          select unnest($1), 0 union select inhrelid, depth + 1 from pg_inherits join below on inhparent = id)
        select id, max(depth) from below group by id
      $_$;


    ALTER FUNCTION quorate_move.family(oid[]) OWNER TO operator;

    CREATE FUNCTION quorate_move.tell(touched oid[], by_command boolean) RETURNS void
        LANGUAGE sql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        SET jit TO 'off'
        AS $$
        insert into quorate_move.shapes as s
        select f.id, coalesce(told.version, 0) + 1, by_command, case when now.shape ? 'labels' then -1 else f.depth end as depth, now.shape
          from quorate_move.family(touched) as f left join quorate_move.shapes told using (id)
          left join lateral (
      select t.oid as id, jsonb_build_object(
               'schema', t.relnamespace::regnamespace, 'name', quote_ident(t.relname), 'file', t.relfilenode, 'width', t.relnatts,
               'stamp', (select xmin::text from pg_type where oid = t.reltype),
               'frame', concat_ws(' ', t.relreplident, (select min(i.indkey::text) from pg_index i where i.indrelid = t.oid and (i.indisreplident or i.indisprimary and t.relreplident = 'd')),
                          md5(t.relpartbound::text)),
               'parents', array(select inhparent::text from pg_inherits where inhrelid = t.oid order by inhseqno),
               'columns', coalesce((
      select jsonb_agg(jsonb_build_object(
               'n', a.attnum, 'name', a.attname, 'required', a.attnotnull, 'inherited', a.attinhcount > 0, 'computed', a.attgenerated <> '',
               'type', format_type(a.atttypid, a.atttypmod) || coalesce(' collate ' || nullif(a.attcollation, y.typcollation)::regcollation, ''),
               'type_id', concat_ws(' ', a.atttypid, a.atttypmod, a.attcollation), 'stamp', concat(a.xmin, a.ctid),
               'older', (select (m.attmissingval::text::text[])[1] from pg_attribute m
                          where m.attrelid = any(array(select id from quorate_move.family(array[t.oid]) where t.relkind = 'p') || t.oid)
                            and m.attname = a.attname and m.atthasmissing limit 1)) order by a.attnum)
        from pg_attribute a join pg_type y on y.oid = a.atttypid
       where a.attrelid = t.oid and a.attnum > 0 and not a.attisdropped), '[]'), 'rules', coalesce((
      select jsonb_object_agg(id, rule) from (
        select c.oid, jsonb_build_array('constraint', c.conname) from pg_constraint c
         where c.conrelid = t.oid and c.contype in ('c', 'f', 'p', 'u', 'x') and c.coninhcount = 0
           and not exists (select from pg_index i where i.indexrelid = c.conindid and c.contype <> 'f' and (i.indisreplident or i.indisprimary and t.relreplident = 'd'))
        union all
        select x.oid, jsonb_build_array('index', x.relname) from pg_index i join pg_class x on x.oid = i.indexrelid
         where i.indrelid = t.oid and not x.relispartition and not (i.indisreplident or i.indisprimary and t.relreplident = 'd')
           and not exists (select from pg_constraint c where c.conrelid = t.oid and c.conindid = x.oid and c.contype <> 'f')) as each(id, rule)), '{}'), 'uses', coalesce((
      with recursive types(id) as (
        select atttypid from pg_attribute where attrelid = t.oid and atttypid >= 16384
        union
        select part from types join pg_type y on y.oid = types.id,
               unnest(array[y.typelem, y.typbasetype] || array(select atttypid from pg_attribute where attrelid = y.typrelid)) as part
         where part >= 16384)
      select jsonb_object_agg(id, print) from (
        select y.oid, concat(y.typnotnull, array(select oid from pg_constraint where contypid = y.oid order by 1),
                             array(select attnum from pg_attribute where attrelid = y.typrelid and not attisdropped order by 1))
          from pg_type y where y.oid = any(array(table types))
        union all
        select p.oid, md5(concat(p.prosrc, p.prosqlbody))
          from (select tableoid, oid from pg_constraint where conrelid = t.oid and contype = 'c'
                union all
                select e.tableoid, e.oid from pg_attrdef e join pg_attribute on attrelid = adrelid and attnum = adnum
                 where adrelid = t.oid and attgenerated <> '') as caller(catalog, id)
          join pg_depend d on d.classid = caller.catalog and d.objid = caller.id and d.refclassid = 'pg_proc'::regclass
          join pg_proc p on p.oid = d.refobjid) as each(id, print)), '{}')) as shape
        from (
      select c.oid::pg_catalog.regclass::text as name, c.*
        from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
       where c.oid >= 16384 and n.nspname not in ('information_schema', 'quorate', 'quorate_move') and n.nspname !~ '^pg_'
         and not exists (select from pg_catalog.pg_depend d where d.classid = 'pg_catalog.pg_class'::pg_catalog.regclass
                            and d.objid = c.oid and d.deptype = 'e')) as t where t.oid = f.id and t.relkind in ('r', 'p') and t.relpersistence = 'p' union all 
      select y.oid, jsonb_build_object('schema', y.typnamespace::regnamespace, 'name', quote_ident(y.typname), 'labels',
               array(select jsonb_build_object('id', e.oid, 'label', e.enumlabel) from pg_enum e where e.enumtypid = y.oid order by e.enumsortorder))
        from pg_type y where y.oid = f.id and y.typtype = 'e' and y.typnamespace::regnamespace::text !~ '^pg_'
         and not exists (select from pg_depend d where d.classid = 'pg_type'::regclass and d.objid = y.oid and d.deptype = 'e') limit 1) as now on true
         where now.shape is distinct from told.shape
         order by depth, f.id
            on conflict (id) do update
           set version = s.version + 1, stepwise = excluded.stepwise and s.version < excluded.version, depth = excluded.depth, shape = excluded.shape
         where by_command or s.version < excluded.version
      $$;


    ALTER FUNCTION quorate_move.tell(touched oid[], by_command boolean) OWNER TO operator;

    CREATE FUNCTION quorate_move.watch() RETURNS event_trigger
        LANGUAGE plpgsql SECURITY DEFINER
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$
      declare
        touched oid[];
      begin
        if tg_event = 'sql_drop' then
          touched := array(select objid from pg_event_trigger_dropped_objects() where not is_temporary);
          if touched = '{}' then return; end if;
          touched := touched || array(select id from quorate_move.shapes where shape->'rules' ?| touched::text[]);
        elsif tg_tag = 'ALTER SCHEMA' then
          touched := array(
      select oid from pg_catalog.pg_class where relkind in ('r', 'p') and oid >= 16384
      union select oid from pg_catalog.pg_type where typtype = 'e' union select id from quorate_move.shapes);
        else
          touched := array(select objid from pg_event_trigger_ddl_commands() where schema_name <> 'pg_temp');
          if touched = '{}' then return; end if;
          -- The command that detaches a partition names only its parent.
          touched := touched || array(select id from quorate_move.shapes where shape->'parents' ?| touched::text[]);
          if tg_tag = 'ALTER TYPE' then touched := touched || array(select oid from pg_class where reloftype <> 0); end if;
        end if;
        perform quorate_move.tell(touched, true);
      end $$;


    ALTER FUNCTION quorate_move.watch() OWNER TO operator;

    SET default_tablespace = '';

    SET default_table_access_method = heap;

    CREATE TABLE public.labels (
        id integer NOT NULL,
        name character varying(10)
    );


    ALTER TABLE public.labels OWNER TO guest;

    CREATE TABLE public.orders (
        id integer NOT NULL,
        CONSTRAINT orders_id_check CHECK (public.observe('row'::text, id))
    );

    ALTER TABLE ONLY public.orders FORCE ROW LEVEL SECURITY;


    ALTER TABLE public.orders OWNER TO guest;

    CREATE TABLE quorate_move.mark (
        n bigint NOT NULL
    );


    ALTER TABLE quorate_move.mark OWNER TO operator;

    CREATE TABLE quorate_move.shapes (
        id oid NOT NULL,
        version integer NOT NULL,
        stepwise boolean NOT NULL,
        depth integer NOT NULL,
        shape jsonb
    );


    ALTER TABLE quorate_move.shapes OWNER TO operator;

    INSERT INTO quorate_move.mark VALUES (203005324703644);
    INSERT INTO quorate_move.mark VALUES (64501481497590);
    INSERT INTO quorate_move.mark VALUES (230724532811197);
    INSERT INTO quorate_move.mark VALUES (214622430308924);


    INSERT INTO quorate_move.shapes VALUES (16391, 1, false, 0, '{"file": "16391", "name": "orders", "uses": {"16387": "2f796ffba9b028f83520f851f422e7d1"}, "frame": "d 1", "rules": {"16394": ["constraint", "orders_id_check"]}, "stamp": "726", "width": 1, "schema": "public", "columns": [{"n": 1, "name": "id", "type": "integer", "older": null, "stamp": "729(64,32)", "type_id": "23 -1 0", "computed": false, "required": true, "inherited": false}], "parents": []}');
    INSERT INTO quorate_move.shapes VALUES (16397, 1, false, 0, '{"file": "16397", "name": "labels", "uses": {}, "frame": "d 1", "rules": {"16402": ["index", "labels_name_idx"]}, "stamp": "726", "width": 2, "schema": "public", "columns": [{"n": 1, "name": "id", "type": "integer", "older": null, "stamp": "729(64,33)", "type_id": "23 -1 0", "computed": false, "required": true, "inherited": false}, {"n": 2, "name": "name", "type": "character varying(10)", "older": null, "stamp": "729(64,34)", "type_id": "1043 14 100", "computed": false, "required": false, "inherited": false}], "parents": []}');


    ALTER TABLE ONLY public.labels
        ADD CONSTRAINT labels_pkey PRIMARY KEY (id);


    ALTER TABLE ONLY public.orders
        ADD CONSTRAINT orders_pkey PRIMARY KEY (id);


    ALTER TABLE ONLY quorate_move.mark
        ADD CONSTRAINT mark_pkey PRIMARY KEY (n);


    ALTER TABLE quorate_move.mark
        ADD CONSTRAINT own CHECK (pg_has_role((16403)::oid, 'usage'::text)) NOT VALID;


    ALTER TABLE quorate_move.shapes
        ADD CONSTRAINT own CHECK (pg_has_role((16403)::oid, 'usage'::text)) NOT VALID;


    ALTER TABLE ONLY quorate_move.shapes
        ADD CONSTRAINT shapes_pkey PRIMARY KEY (id);


    CREATE UNIQUE INDEX labels_name_idx ON public.labels USING btree (name) WHERE public.observe('label'::text, 0);


    ALTER TABLE public.orders ENABLE ROW LEVEL SECURITY;

    CREATE PUBLICATION quorate_move WITH (publish = 'insert, update, delete, truncate');


    ALTER PUBLICATION quorate_move OWNER TO operator;

    ALTER PUBLICATION quorate_move ADD TABLE ONLY public.labels;


    ALTER PUBLICATION quorate_move ADD TABLE ONLY public.orders;


    ALTER PUBLICATION quorate_move ADD TABLE ONLY quorate_move.mark;


    ALTER PUBLICATION quorate_move ADD TABLE ONLY quorate_move.shapes;


    CREATE SUBSCRIPTION quorate_move_16386{{target identifier}} CONNECTION 'postgresql://quorate_move:a1384d11a0c15d5c49577d0e7cc2e735f0a18d253a1d86bf@127.0.0.1:{{target port}}/shop?target_session_attrs=primary' PUBLICATION quorate_move WITH (connect = false, slot_name = 'quorate_move_16386{{target identifier}}');


    ALTER SUBSCRIPTION quorate_move_16386{{target identifier}} OWNER TO operator;

    GRANT CREATE ON SCHEMA public TO guest;


    GRANT USAGE ON SCHEMA quorate_move TO PUBLIC;


    GRANT SELECT ON TABLE quorate_move.mark TO PUBLIC;


    GRANT SELECT ON TABLE quorate_move.shapes TO PUBLIC;


    CREATE EVENT TRIGGER quorate_move_changes ON ddl_command_end
       EXECUTE FUNCTION quorate_move.watch();

    ALTER EVENT TRIGGER quorate_move_changes ENABLE ALWAYS;


    ALTER EVENT TRIGGER quorate_move_changes OWNER TO operator;

    CREATE EVENT TRIGGER quorate_move_drops ON sql_drop
       EXECUTE FUNCTION quorate_move.watch();

    ALTER EVENT TRIGGER quorate_move_drops ENABLE ALWAYS;


    ALTER EVENT TRIGGER quorate_move_drops OWNER TO operator;
target:
  tables:
    orders: "16464"
    labels: "16461"
  dump: |
    SET default_transaction_read_only = off;

    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;

    CREATE ROLE boss;
    ALTER ROLE boss WITH NOSUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION NOBYPASSRLS;
    CREATE ROLE guest;
    ALTER ROLE guest WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
    CREATE ROLE operator;
    ALTER ROLE operator WITH SUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:tbFwp7Pp0cGqMtCNuWKB8w==$a7/nh8BIfqCyix8x9tbmhjMENawfuXq+mRtq+RSs2tU=:N2DRrRSL/H/4rWl5UZC3zfB1eu0A//UVlubA4kQrhU0=';
    CREATE ROLE postgres;
    ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS;
    CREATE ROLE quorate_move;
    ALTER ROLE quorate_move WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:EMQO9zCL7n7nEy9ikgtU6Q==$kkzEBJ+qg3k10+dOph1ljIcOqJL8j6TpGsivKw6ke08=:3jdTW7F6WHiCObS31dz6BoUPnw3LL+Y1HmeoLiwPUew=';
    CREATE ROLE quorate_move_apply;
    ALTER ROLE quorate_move_apply WITH SUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;

    ALTER ROLE quorate_move_apply SET default_transaction_read_only TO 'off';
    ALTER ROLE quorate_move_apply SET lock_timeout TO '0';


    GRANT guest TO boss GRANTED BY postgres;
    GRANT pg_monitor TO boss GRANTED BY postgres;
    GRANT pg_read_all_data TO quorate_move GRANTED BY postgres;
    GRANT pg_signal_backend TO boss GRANTED BY postgres;






    \connect template1

    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    \connect postgres

    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    CREATE DATABASE quorate_move WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


    ALTER DATABASE quorate_move OWNER TO postgres;

    \connect quorate_move
    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    CREATE SCHEMA quorate_move;


    ALTER SCHEMA quorate_move OWNER TO postgres;

    SET default_tablespace = '';

    SET default_table_access_method = heap;

    CREATE TABLE quorate_move.brought (
        what text NOT NULL,
        statements text NOT NULL
    );


    ALTER TABLE quorate_move.brought OWNER TO postgres;

    CREATE TABLE quorate_move.clients (
        one boolean DEFAULT true NOT NULL,
        attempt text,
        until timestamp with time zone NOT NULL,
        said text,
        CONSTRAINT clients_one_check CHECK (one)
    );


    ALTER TABLE quorate_move.clients OWNER TO postgres;

    CREATE TABLE quorate_move.databases (
        name text NOT NULL,
        id text NOT NULL,
        connection_limit integer NOT NULL,
        read_only text
    );


    ALTER TABLE quorate_move.databases OWNER TO postgres;

    CREATE TABLE quorate_move.definitions (
        database text NOT NULL,
        state text NOT NULL
    );


    ALTER TABLE quorate_move.definitions OWNER TO postgres;

    CREATE TABLE quorate_move.door (
        one boolean DEFAULT true NOT NULL,
        state text NOT NULL,
        turn integer NOT NULL,
        attempt text,
        since timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
        leader text,
        began text,
        other text NOT NULL,
        converts boolean DEFAULT false NOT NULL,
        CONSTRAINT door_one_check CHECK (one)
    );


    ALTER TABLE quorate_move.door OWNER TO postgres;

    CREATE TABLE quorate_move.identities (
        database text NOT NULL,
        relation oid NOT NULL,
        before text NOT NULL
    );


    ALTER TABLE quorate_move.identities OWNER TO postgres;

    CREATE TABLE quorate_move.kept (
        node text NOT NULL
    );


    ALTER TABLE quorate_move.kept OWNER TO postgres;

    CREATE TABLE quorate_move.old_side (
        uri text NOT NULL
    );


    ALTER TABLE quorate_move.old_side OWNER TO postgres;

    CREATE TABLE quorate_move.served (
        one boolean DEFAULT true NOT NULL,
        since pg_lsn NOT NULL,
        CONSTRAINT served_one_check CHECK (one)
    );


    ALTER TABLE quorate_move.served OWNER TO postgres;

    INSERT INTO quorate_move.brought VALUES ('roles', '[["fd218e44b61b579ea0845ac48c70b9fb69ea5035d01e52cc98acd630373183a9",null],["0a71ec89d6071d55c5a2e96f2e81673a3f1bc92b6549945e3a2261391030be3d",null],["37d0844a315f4afd288c0f5d4d03853b9858edf35fdf9a8afbc6fb51898c755c",null],["0874ae306579d4da79d00b1039ee7e523cdaa0ee794e4f9df0dd1df18c0bf9b6","ALTER ROLE boss NOLOGIN; DROP ROLE boss;"],["c75db1a9ba6a9e19b5fc2cb8d8bd1a9454a4d7fb0a9ebce435e83db00125c9eb",null],["5e32109c6cb03e86f5ed01957247fb77bd4490dca1f9a2356ad05a8e2512695e","ALTER ROLE guest NOLOGIN; DROP ROLE guest;"],["2d2b897e889bc81ad605a04c6ac2393a78cc010485dc33da8d51ed9cc2655d47",null],["36b2c33566904fc6585317760e5520ec5202ecab9b91921fb03af5d08f7115e4","ALTER ROLE operator NOLOGIN; DROP ROLE operator;"],["4e0a32398afa3cb9be128ecda25eb1dd3377d15b4b01c3a04470e56f34b742e0","ALTER ROLE operator PASSWORD NULL;"],["1ff4cf7b8f961205369f57f6c3c4581832b29a47ff5559bf4f54267ba0bbaf18","REVOKE guest FROM boss GRANTED BY postgres CASCADE;"],["92f4cce3362d816683c1308e17554e585169032e5df067cd8617fa57fa525883","REVOKE pg_monitor FROM boss GRANTED BY postgres CASCADE;"],["3273cdbac39d745629c075a6e3c8b42732ed264809f7e774b9d7cba04bc7fc4c","REVOKE pg_signal_backend FROM boss GRANTED BY postgres CASCADE;"]]');
    INSERT INTO quorate_move.brought VALUES ('database shop', '[["9fc09ccd06a06a27eceabc17671f24b6f255b1556bd96512d88ba50c16cc1bc6",null]]');


    INSERT INTO quorate_move.databases VALUES ('shop', '16386{{target identifier}}', -1, NULL);


    INSERT INTO quorate_move.definitions VALUES ('shop', '[["schema public","13235780898065737944"],["table public.orders","-2119506648491672808"],["index public.labels_pkey","905586474858551801"],["function public.observe(pg_catalog.text,pg_catalog.anyelement)","-3013910535418595628"],["table public.labels","26894049628715737700"],["index public.labels_name_idx","-2294984218553120816"],["index public.orders_pkey","448290574056110913"],["type public.observed","7239938954854705898"]]');


    INSERT INTO quorate_move.door VALUES (true, 'open', 1, NULL, '2027-01-08 11:21:03.746017+00', NULL, NULL, '{{source identifier}}', false);


    INSERT INTO quorate_move.old_side VALUES ('postgresql://operator:operator-secret%3A''%5C%20%40%C3%BC@127.0.0.1:{{source port}}/');


    INSERT INTO quorate_move.served VALUES (true, '0/20040C0');


    ALTER TABLE ONLY quorate_move.brought
        ADD CONSTRAINT brought_pkey PRIMARY KEY (what);


    ALTER TABLE ONLY quorate_move.clients
        ADD CONSTRAINT clients_pkey PRIMARY KEY (one);


    ALTER TABLE ONLY quorate_move.databases
        ADD CONSTRAINT databases_pkey PRIMARY KEY (name);


    ALTER TABLE ONLY quorate_move.definitions
        ADD CONSTRAINT definitions_pkey PRIMARY KEY (database);


    ALTER TABLE ONLY quorate_move.door
        ADD CONSTRAINT door_pkey PRIMARY KEY (one);


    ALTER TABLE ONLY quorate_move.identities
        ADD CONSTRAINT identities_pkey PRIMARY KEY (database, relation);


    ALTER TABLE ONLY quorate_move.kept
        ADD CONSTRAINT kept_pkey PRIMARY KEY (node);


    ALTER TABLE ONLY quorate_move.served
        ADD CONSTRAINT served_pkey PRIMARY KEY (one);


    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    CREATE DATABASE shop WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


    ALTER DATABASE shop OWNER TO postgres;

    \connect shop
    SET statement_timeout = 0;
    SET lock_timeout = 0;
    SET idle_in_transaction_session_timeout = 0;
    SET client_encoding = 'UTF8';
    SET standard_conforming_strings = on;
    SELECT pg_catalog.set_config('search_path', '', false);
    SET check_function_bodies = false;
    SET xmloption = content;
    SET client_min_messages = warning;
    SET row_security = off;

    CREATE SCHEMA quorate_move;


    ALTER SCHEMA quorate_move OWNER TO postgres;

    CREATE FUNCTION public.observe(context text, value anyelement) RETURNS boolean
        LANGUAGE plpgsql IMMUTABLE
        SET search_path TO 'pg_catalog'
        AS $$ begin raise log '% ran as %', context, current_user; return true; end $$;


    ALTER FUNCTION public.observe(context text, value anyelement) OWNER TO guest;

    CREATE DOMAIN public.observed AS integer
    	CONSTRAINT observed_check CHECK (public.observe('domain'::text, VALUE));


    ALTER DOMAIN public.observed OWNER TO guest;

    SET default_tablespace = '';

    SET default_table_access_method = heap;

    CREATE TABLE quorate_move.shapes (
        id oid NOT NULL,
        version integer NOT NULL,
        stepwise boolean NOT NULL,
        depth integer NOT NULL,
        shape jsonb
    );


    ALTER TABLE quorate_move.shapes OWNER TO postgres;

    CREATE FUNCTION quorate_move.follow(told quorate_move.shapes) RETURNS void
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$ declare was quorate_move.held; stepwise boolean; in_order boolean; begin select * into was from quorate_move.held where id = told.id for update;
       if was.version >= told.version then return; end if;
       stepwise := told.stepwise and told.version = coalesce(was.version, 0) + 1;
       in_order := stepwise and exists (select from pg_stat_subscription where pid = pg_backend_pid() and relid is null);
       if coalesce(told.shape, was.shape) ? 'labels' then perform quorate_move.follow_enum(was.shape, told.shape, in_order);
       elsif was.id is null then return;
       else perform quorate_move.follow_table(was.shape, told.shape, stepwise, in_order);
       end if;
       if told.shape is null then delete from quorate_move.held where id = told.id; return; end if;
       insert into quorate_move.held values (told.id, told.version, told.shape, false)
           on conflict (id) do update set version = excluded.version, shape = excluded.shape, aligned = false; end $$;


    ALTER FUNCTION quorate_move.follow(told quorate_move.shapes) OWNER TO postgres;

    CREATE FUNCTION quorate_move.follow_enum(was jsonb, now jsonb, in_order boolean) RETURNS void
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$ declare one record; begin if now is null then
         if in_order then execute format('drop type if exists %s', ((was->>'schema') || '.' || (was->>'name'))); end if;
         return;
       end if;
       if in_order and was is not null then
         perform quorate_move.rename('type', was, now);
         for one in select a.label as before, b.label from rows from (jsonb_to_recordset(was->'labels') as (id oid, label text)) with ordinality as a(id, label, place) join rows from (jsonb_to_recordset(now->'labels') as (id oid, label text)) with ordinality as b(id, label, place) using (id) where a.label <> b.label loop
           execute format('alter type %s rename value %L to %L', ((now->>'schema') || '.' || (now->>'name')), one.before, one.label);
         end loop;
       end if;
       if to_regtype(((now->>'schema') || '.' || (now->>'name'))) is null then
         execute format('create schema if not exists %s; create type %s as enum (%s)', now->>'schema', ((now->>'schema') || '.' || (now->>'name')),
           (select string_agg(quote_literal(label), ', ' order by place) from rows from (jsonb_to_recordset(now->'labels') as (id oid, label text)) with ordinality as b(id, label, place)));
       end if;
       for one in select label, lead(label) over (order by place) as next from rows from (jsonb_to_recordset(now->'labels') as (id oid, label text)) with ordinality as b(id, label, place) order by place desc loop
         execute format('alter type %s add value if not exists %L%s', ((now->>'schema') || '.' || (now->>'name')), one.label, ' before ' || quote_literal(one.next));
       end loop;
       exception when others then raise warning 'quorate move start will make % again: %', ((coalesce(now, was)->>'schema') || '.' || (coalesce(now, was)->>'name')), sqlerrm; end $$;


    ALTER FUNCTION quorate_move.follow_enum(was jsonb, now jsonb, in_order boolean) OWNER TO postgres;

    CREATE FUNCTION quorate_move.follow_table(was jsonb, now jsonb, stepwise boolean, in_order boolean) RETURNS void
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$ declare copy regclass := to_regclass(((was->>'schema') || '.' || (was->>'name'))); names text[] := array(select c.name from 
      jsonb_to_recordset(was->'columns')
        as c(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text)) || array(select c.name from 
      jsonb_to_recordset(now->'columns')
        as c(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text)); begin if now is null and in_order then perform quorate_move.remove(copy); return; end if;
       if copy is not null and 'quorate_move: stands in until the next start' <> all(array(select attname::text from pg_attribute where attrelid = copy and attnum > 0 and not attisdropped)) and quorate_move.keeps_rows(was, now, stepwise, in_order) then
         begin
           perform quorate_move.reshape(copy, was, now);
           if quorate_move.keeps_rows(was, now, stepwise, false)
              or not exists (select from pg_subscription_rel where srrelid = copy and srsubstate not in ('i', 'd', 'r')) then return; end if;
           raise 'it has changed during its first copy';
         exception when others then
           raise warning 'quorate move start will copy % again: %', copy, sqlerrm;
         end;
       end if;
       if in_order and ((was->>'schema') || '.' || (was->>'name')) <> ((now->>'schema') || '.' || (now->>'name')) then perform quorate_move.remove(copy);
       else perform quorate_move.stand_in(was, names);
       end if;
       if now is not null then perform quorate_move.stand_in(now, names); end if; end $$;


    ALTER FUNCTION quorate_move.follow_table(was jsonb, now jsonb, stepwise boolean, in_order boolean) OWNER TO postgres;

    CREATE FUNCTION quorate_move.hear() RETURNS trigger
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$ declare  begin perform quorate_move.follow(new); return null; end $$;


    ALTER FUNCTION quorate_move.hear() OWNER TO postgres;

    CREATE FUNCTION quorate_move.keeps_rows(was jsonb, now jsonb, stepwise boolean, in_order boolean) RETURNS boolean
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$ declare columns record; begin select count(*) filter (where a.stamp is distinct from b.stamp) as touched,
              count(*) filter (where a.name is null) as added,
              count(*) filter (where a.name is not null and (a.name, a.type_id) is distinct from (b.name, b.type_id)) as changed,
              count(*) filter (where coalesce(a.computed, false) <> b.computed) as computed
         into columns from 
      jsonb_to_recordset(was->'columns')
        as a(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text) full join 
      jsonb_to_recordset(now->'columns')
        as b(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text) using (n);
       return was->'frame' = now->'frame' and was->'parents' = now->'parents' and columns.computed = 0
          and (was->'file' = now->'file' or columns.touched = 0)
          and not exists (select from jsonb_each(was->'uses') where value <> now->'uses'->key)
          and (in_order or columns.changed = 0 and ((was->>'schema') || '.' || (was->>'name')) = ((now->>'schema') || '.' || (now->>'name')))
          and (stepwise or columns.touched <= 1 and was->'stamp' = now->'stamp' and (now->'width')::int = (was->'width')::int + columns.added); end $$;


    ALTER FUNCTION quorate_move.keeps_rows(was jsonb, now jsonb, stepwise boolean, in_order boolean) OWNER TO postgres;

    CREATE FUNCTION quorate_move.remove(copy regclass) RETURNS void
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$ declare child record; filled boolean; begin if copy is null then return; end if;
       if exists (select from pg_class where oid = copy and relkind = 'r')
          and not exists (select from pg_subscription_rel where srrelid = copy)
          and not exists (select from quorate_move.held where to_regclass(((shape->>'schema') || '.' || (shape->>'name'))) = copy) then
         execute format('select true from only %s limit 1', copy) into filled;
         if filled then raise 'the new side has rows of its own in %, and the old side has taken that name: save and drop them', copy; end if;
       end if;
       for child in select relnamespace::regnamespace::text as schema, quote_ident(relname) as name
                      from pg_inherits join pg_class on oid = inhrelid where inhparent = copy and relkind in ('r', 'p') loop
         perform quorate_move.stand_in(to_jsonb(child), '{}');
       end loop;
       perform pg_terminate_backend(pid, 10000) from pg_stat_subscription where relid = copy;
       delete from pg_subscription_rel where srrelid = copy and srsubstate <> 'r';
       execute format('drop %s %s cascade', (pg_identify_object('pg_class'::regclass, copy, 0)).type, copy); end $$;


    ALTER FUNCTION quorate_move.remove(copy regclass) OWNER TO postgres;

    CREATE FUNCTION quorate_move.rename(kind text, was jsonb, now jsonb) RETURNS void
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $_$ declare  begin if was->'name' <> now->'name' then execute format('alter %s %s rename to %s', kind, ((was->>'schema') || '.' || (was->>'name')), now->>'name'); end if;
       if was->'schema' <> now->'schema' then
         execute format('create schema if not exists %4$s; alter %1$s %2$s.%3$s set schema %4$s', kind, was->>'schema', now->>'name', now->>'schema');
       end if; end $_$;


    ALTER FUNCTION quorate_move.rename(kind text, was jsonb, now jsonb) OWNER TO postgres;

    CREATE FUNCTION quorate_move.reshape(copy regclass, was jsonb, now jsonb) RETURNS void
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$ declare rule jsonb; change text; begin for rule in select value from jsonb_each(was->'rules') where value is distinct from now->'rules'->key loop
         if rule->>0 = 'index' then execute format('drop index if exists %s.%I cascade', was->>'schema', rule->>1);
         else execute format('alter table %s drop constraint if exists %I cascade', copy, rule->>1);
         end if;
       end loop;
       perform quorate_move.rename('table', was, now);
       for change in
         select step.sql from 
      jsonb_to_recordset(was->'columns')
        as a(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text) full join 
      jsonb_to_recordset(now->'columns')
        as b(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text) using (n), lateral (values
           (1, b.name is null, 'drop column if exists ' || quote_ident(a.name) || ' cascade'),
           (2, not b.inherited and a.name <> b.name, 'rename column ' || quote_ident(a.name) || ' to ' || quote_ident(b.name)),
           (3, not b.inherited and a.type_id <> b.type_id, 'alter column ' || quote_ident(b.name) || ' type ' || b.type),
           (4, not b.inherited and a.name is null, 'add column ' || quote_ident(b.name) || ' ' || b.type || ' default ' || quote_nullable(b.older)),
           (5, a.required and not b.required, 'alter column ' || quote_ident(b.name) || ' drop not null')) as step(rank, due, sql)
          where step.due order by step.rank, n
       loop
         execute format('alter table %s %s', copy, change);
       end loop;
       if exists (select from 
      jsonb_to_recordset(was->'columns')
        as a(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text) full join 
      jsonb_to_recordset(now->'columns')
        as b(n int, name text, type text, type_id text, required boolean, inherited boolean, computed boolean, stamp text, older text) using (n) left join pg_attribute m on m.attrelid = copy and m.attname = b.name
                   where b.name is not null and (m.attname is null
                      or a.name is null and now->>'file' <> '0' and (m.attmissingval::text::text[])[1] is distinct from b.older))
       then raise 'its columns differ from those of the old side'; end if; end $$;


    ALTER FUNCTION quorate_move.reshape(copy regclass, was jsonb, now jsonb) OWNER TO postgres;

    CREATE FUNCTION quorate_move.stand_in(shape jsonb, names text[]) RETURNS void
        LANGUAGE plpgsql
        SET search_path TO 'pg_catalog', 'pg_temp'
        SET "TimeZone" TO 'UTC'
        SET "DateStyle" TO 'ISO'
        SET "IntervalStyle" TO 'postgres'
        SET extra_float_digits TO '3'
        SET bytea_output TO 'hex'
        SET quote_all_identifiers TO 'off'
        SET client_min_messages TO 'warning'
        AS $$ declare copy regclass := to_regclass(((shape->>'schema') || '.' || (shape->>'name'))); begin names := names || array(select attname::text from pg_attribute where attrelid = copy and attnum > 0 and not attisdropped) || array['quorate_move: stands in until the next start'];
       perform quorate_move.remove(copy);
       execute format('create schema if not exists %s; create table %s (%s)', shape->>'schema', ((shape->>'schema') || '.' || (shape->>'name')),
         (select string_agg(distinct format('%I text', name), ', ') from unnest(names) as name)); end $$;


    ALTER FUNCTION quorate_move.stand_in(shape jsonb, names text[]) OWNER TO postgres;

    CREATE TABLE public.labels (
        id integer NOT NULL,
        name character varying(10)
    );


    ALTER TABLE public.labels OWNER TO guest;

    CREATE TABLE public.orders (
        id integer NOT NULL,
        CONSTRAINT orders_id_check CHECK (public.observe('row'::text, id))
    );

    ALTER TABLE ONLY public.orders FORCE ROW LEVEL SECURITY;


    ALTER TABLE public.orders OWNER TO guest;

    CREATE TABLE quorate_move.held (
        id oid NOT NULL,
        version integer NOT NULL,
        shape jsonb NOT NULL,
        aligned boolean NOT NULL
    );


    ALTER TABLE quorate_move.held OWNER TO postgres;

    CREATE TABLE quorate_move.mark (
        n bigint NOT NULL
    );


    ALTER TABLE quorate_move.mark OWNER TO postgres;

    INSERT INTO quorate_move.held VALUES (16391, 1, '{"file": "16391", "name": "orders", "uses": {"16387": "2f796ffba9b028f83520f851f422e7d1"}, "frame": "d 1", "rules": {"16394": ["constraint", "orders_id_check"]}, "stamp": "726", "width": 1, "schema": "public", "columns": [{"n": 1, "name": "id", "type": "integer", "older": null, "stamp": "729(64,32)", "type_id": "23 -1 0", "computed": false, "required": true, "inherited": false}], "parents": []}', true);
    INSERT INTO quorate_move.held VALUES (16397, 1, '{"file": "16397", "name": "labels", "uses": {}, "frame": "d 1", "rules": {"16402": ["index", "labels_name_idx"]}, "stamp": "726", "width": 2, "schema": "public", "columns": [{"n": 1, "name": "id", "type": "integer", "older": null, "stamp": "729(64,33)", "type_id": "23 -1 0", "computed": false, "required": true, "inherited": false}, {"n": 2, "name": "name", "type": "character varying(10)", "older": null, "stamp": "729(64,34)", "type_id": "1043 14 100", "computed": false, "required": false, "inherited": false}], "parents": []}', true);


    INSERT INTO quorate_move.mark VALUES (203005324703644);
    INSERT INTO quorate_move.mark VALUES (64501481497590);
    INSERT INTO quorate_move.mark VALUES (230724532811197);
    INSERT INTO quorate_move.mark VALUES (214622430308924);


    INSERT INTO quorate_move.shapes VALUES (16391, 1, false, 0, '{"file": "16391", "name": "orders", "uses": {"16387": "2f796ffba9b028f83520f851f422e7d1"}, "frame": "d 1", "rules": {"16394": ["constraint", "orders_id_check"]}, "stamp": "726", "width": 1, "schema": "public", "columns": [{"n": 1, "name": "id", "type": "integer", "older": null, "stamp": "729(64,32)", "type_id": "23 -1 0", "computed": false, "required": true, "inherited": false}], "parents": []}');
    INSERT INTO quorate_move.shapes VALUES (16397, 1, false, 0, '{"file": "16397", "name": "labels", "uses": {}, "frame": "d 1", "rules": {"16402": ["index", "labels_name_idx"]}, "stamp": "726", "width": 2, "schema": "public", "columns": [{"n": 1, "name": "id", "type": "integer", "older": null, "stamp": "729(64,33)", "type_id": "23 -1 0", "computed": false, "required": true, "inherited": false}, {"n": 2, "name": "name", "type": "character varying(10)", "older": null, "stamp": "729(64,34)", "type_id": "1043 14 100", "computed": false, "required": false, "inherited": false}], "parents": []}');


    ALTER TABLE ONLY public.labels
        ADD CONSTRAINT labels_pkey PRIMARY KEY (id);


    ALTER TABLE ONLY public.orders
        ADD CONSTRAINT orders_pkey PRIMARY KEY (id);


    ALTER TABLE ONLY quorate_move.held
        ADD CONSTRAINT held_pkey PRIMARY KEY (id);


    ALTER TABLE ONLY quorate_move.mark
        ADD CONSTRAINT mark_pkey PRIMARY KEY (n);


    ALTER TABLE quorate_move.held
        ADD CONSTRAINT own CHECK (pg_has_role((10)::oid, 'usage'::text)) NOT VALID;


    ALTER TABLE quorate_move.mark
        ADD CONSTRAINT own CHECK (pg_has_role((10)::oid, 'usage'::text)) NOT VALID;


    ALTER TABLE quorate_move.shapes
        ADD CONSTRAINT own CHECK (pg_has_role((10)::oid, 'usage'::text)) NOT VALID;


    ALTER TABLE ONLY quorate_move.shapes
        ADD CONSTRAINT shapes_pkey PRIMARY KEY (id);


    CREATE UNIQUE INDEX labels_name_idx ON public.labels USING btree (name) WHERE public.observe('label'::text, 0);


    CREATE TRIGGER hear AFTER INSERT OR UPDATE ON quorate_move.shapes FOR EACH ROW EXECUTE FUNCTION quorate_move.hear();

    ALTER TABLE quorate_move.shapes ENABLE REPLICA TRIGGER hear;


    ALTER TABLE public.orders ENABLE ROW LEVEL SECURITY;

    CREATE PUBLICATION quorate_move WITH (publish = 'insert, update, delete, truncate');


    ALTER PUBLICATION quorate_move OWNER TO postgres;

    ALTER PUBLICATION quorate_move ADD TABLE ONLY public.labels;


    ALTER PUBLICATION quorate_move ADD TABLE ONLY public.orders;


    ALTER PUBLICATION quorate_move ADD TABLE ONLY quorate_move.mark;


    GRANT CREATE ON SCHEMA public TO guest;


    GRANT USAGE ON SCHEMA quorate_move TO PUBLIC;


    GRANT SELECT ON TABLE quorate_move.shapes TO PUBLIC;


    GRANT SELECT ON TABLE quorate_move.held TO PUBLIC;


    GRANT SELECT ON TABLE quorate_move.mark TO PUBLIC;
